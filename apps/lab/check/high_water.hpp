/// A high-water mark for the checkers of stale reads: the largest value that any client knew at a
/// given time. A later read must return at least that value.
#pragma once

#include "actors/base/time.hpp"
#include "apps/lab/check/history.hpp"

#include <cstdint>
#include <vector>

namespace troupe::lab {

struct told_value {
  duration when{}; ///< When a client learned `value`, since the test's start.
  std::int64_t value = 0;
  const recorded_operation* by = nullptr; ///< The operation that returned `value`.
};

/// Cost: O(n log n) to make, O(log n) to ask.
class high_water {
public:
  explicit high_water(std::vector<told_value> told);

  /// The largest value known before `when`, or null. Points into this object.
  [[nodiscard]] const told_value* before(duration when) const;

private:
  std::vector<told_value> highest_; // By time. Each is the largest so far.
};

} // namespace troupe::lab
