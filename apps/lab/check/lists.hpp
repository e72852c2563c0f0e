/// Checks the history of one list: appends of elements that are unique, and reads of all
/// of it.
///
/// Lists show more than registers: each element proves whether and when its append was
/// executed. Cost: O(n log n) in the operations, and linear in the bytes that were read.
#pragma once

#include "actors/base/time.hpp"
#include "apps/lab/check/history.hpp"

namespace troupe::lab {

/// Finds violations of `nothing_lost`, `nothing_twice`, `nothing_invented`, `ordered`,
/// `sessions` and `fresh`. A read from a slave may miss what was acknowledged less than
/// `lag_max` before it.
/// @pre all of `operations` are of one key.
[[nodiscard]] violations check_list(const history& operations, duration lag_max);

} // namespace troupe::lab
