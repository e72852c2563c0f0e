/// How full the disk of a node is, as far as its replicas have to know.
#pragma once

#include <cstdint>

namespace troupe::storage {

/// The numbers are in messages.
enum class disk_level : std::uint8_t {
  ample = 0,
  low = 1, ///< Below the reserve: the replica does not count for writes that add data.
  exhausted = 2, ///< The reserve is nearly used up: it stores only records that delete.
};

} // namespace troupe::storage
