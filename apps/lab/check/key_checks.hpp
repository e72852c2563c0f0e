/// Consistency checks of the client operations that the fault test `troupe chaos` has recorded for
/// one key: a register, a list or a counter. Names such as `fresh` are properties in the report.
#pragma once

#include "actors/base/time.hpp"
#include "apps/lab/check/history.hpp"

#include <cstddef>

namespace troupe::lab {

/// Checks what a client may expect of a register even when reads may be old: it sees its own
/// writes, it never sees an older state than before, and no read is older than allowed.
///
/// Values are unique, so a value identifies its write. Two orders must agree: that of writes which
/// did not overlap, and that in which a client saw values. They contradict each other exactly when
/// a client sees a value that it has seen overwritten, or a value whose write had ended before the
/// write of another value that it has seen began. (The first order is an interval order, so longer
/// cycles contain such a short one.) Cost: O(n log n).
///
/// Finds violations of `sessions` and `fresh`. A read violates `fresh` when it returns
/// a value that was surely overwritten before the read began; a read from a slave, when
/// that was more than `lag_max` before.
/// @pre all of `operations` are of one key, sorted by invocation, and no value is read
/// before it was sent.
[[nodiscard]] violations
check_register_sessions(const history& operations, duration lag_max);

struct register_checks {
  violations found;
  bool undecided = false; ///< The linearizability search gave up after `steps_max` steps.
};

/// Checks the history of one register: read, write and swap of values that are unique.
///
/// The search is that of `linearizability.hpp`. Simple checks in O(n) come first, because
/// their messages are easier to understand.
///
/// Finds violations of `linearizable`, `nothing_lost` (the last read does not show the last
/// acknowledged write), `nothing_invented` (a read shows a value that no client wrote, or whose
/// write was refused or began later), and those of `check_register_sessions`. Unless `lag_max` is
/// zero, the order need not contain reads from slaves.
/// @pre all of `operations` are of one key.
[[nodiscard]] register_checks
check_register(const history& operations, std::size_t steps_max, duration lag_max = {});

/// Checks the history of one list: appends of elements that are unique, and reads of all of it.
///
/// Lists show more than registers: each element proves whether and when its append was
/// executed. Cost: O(n log n) in the operations, and linear in the bytes that were read.
///
/// Finds violations of `nothing_lost`, `nothing_twice`, `nothing_invented`, `ordered`, `sessions`
/// and `fresh`. A read from a slave may miss what was acknowledged less than `lag_max` before it.
/// @pre all of `operations` are of one key.
[[nodiscard]] violations check_list(const history& operations, duration lag_max);

/// Checks the history of one counter. Clients add 1, and get the sum. Cost: O(n log n).
///
/// Finds violations of `nothing_lost` (the last read shows less than the acknowledged additions, or
/// two additions got the same sum), `nothing_twice` (it shows more than all additions),
/// `nothing_invented` (an answer is not a number), and of `sessions` and `fresh` as for lists.
/// @pre all of `operations` are of one key, and every argument is 1.
[[nodiscard]] violations check_counter(const history& operations, duration lag_max);

} // namespace troupe::lab
