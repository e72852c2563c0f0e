/// What a replica is in its shard.
#pragma once

#include <cstdint>

namespace troupe::storage {

enum class replica_role : std::uint8_t { slave = 1, candidate = 2, master = 3 };

[[nodiscard]] inline const char* to_string(replica_role x) {
  return x == replica_role::slave       ? "slave"
         : x == replica_role::candidate ? "candidate"
                                        : "master";
}

} // namespace troupe::storage
