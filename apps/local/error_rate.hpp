/// Measures a node's RPC error rate. An upgrade with `troupe up --rolling` rolls back if it grows.
#pragma once

#include "monitor/stats/admin.pb.h"

#include <cstdint>

namespace troupe::apps {

struct call_counts {
  std::uint64_t calls = 0;
  std::uint64_t faults = 0; ///< Calls that have failed through no fault of their caller.

  /// From 0 to 1; 0 without calls.
  [[nodiscard]] double error_rate() const;
};

/// Extracts from a node's metrics `x` the calls that its services have received since it started.
[[nodiscard]] call_counts counts_of(const monitor::v1::StatsQuery::Reply& x);

/// Whether more calls fail than before, by more than 1 percentage point. One fault never suffices.
/// @param is_last `now` is the final sample, so judge it even if it has fewer than 200 calls.
[[nodiscard]] bool
is_worse(const call_counts& now, const call_counts& before, bool is_last);

} // namespace troupe::apps
