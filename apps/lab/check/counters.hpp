/// Checks the history of one counter. Clients add 1, and get the sum. Cost: O(n log n).
#pragma once

#include "actors/base/time.hpp"
#include "apps/lab/check/history.hpp"

namespace troupe::lab {

/// Finds violations of `nothing_lost` (the last read shows less than the acknowledged
/// additions, or two additions got the same sum), `nothing_twice` (it shows more than
/// all additions), `nothing_invented` (an answer is not a number), and of `sessions`
/// and `fresh` as for lists.
/// @pre all of `operations` are of one key, and every argument is 1.
[[nodiscard]] violations check_counter(const history& operations, duration lag_max);

} // namespace troupe::lab
