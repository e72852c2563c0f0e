/// The budgets of a node. `keys()` describes the settings.
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"

#include <vector>

namespace troupe::actors {

struct limits_config {
  byte_size memory{}; ///< 0: it follows from the machine.
  byte_size client_memory = mib(256);
  byte_size disk_reserve{}; ///< 0: it follows from the size of the disk.

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::actors
