/// The messages with which nodes compare their wall clocks. They may be lost or delayed.
#pragma once

#include "actors/base/time.hpp"

#include <cstdint>

namespace troupe::clocks {

struct clock_query {
  std::uint64_t round = 0;
  /// The asker's clock has just jumped, so the majority may be another one now.
  bool has_jumped = false;

  friend bool operator==(const clock_query&, const clock_query&) = default;
};

struct clock_answer {
  std::uint64_t round = 0;
  wall_point system;      ///< What the machine's clock shows.
  wall_point used;        ///< The time that the node uses.
  bool confirmed = false; ///< `used` goes back to a majority.

  friend bool operator==(const clock_answer&, const clock_answer&) = default;
};

} // namespace troupe::clocks
