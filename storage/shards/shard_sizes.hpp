/// How large the databases of this node's replicas are.
#pragma once

#include "actors/base/ids.hpp"

#include <cstdint>
#include <map>

namespace troupe::storage {

/// Measuring waits for the disk, so `monitor/health` does it, and publishes this in the locator.
struct shard_sizes {
  std::map<shard_id, std::uint64_t> bytes;
};

} // namespace troupe::storage
