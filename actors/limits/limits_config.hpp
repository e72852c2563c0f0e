/// The settings that limit a node's use of memory and disk space (section `limits`).
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"

#include <vector>

namespace troupe::actors {

struct limits_config {
  /// The node's memory, which sizes its caches. 0: half of the RAM, or the cgroup's limit if less.
  byte_size memory{};
  byte_size client_memory = mib(256); ///< For the requests and replies of all clients.
  /// Writes that add data are refused below this free space. 0: 1/4 of the disk, at most 1 GiB.
  byte_size disk_reserve{};

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::actors
