/// The share of failed calls at a node. `troupe up --rolling` rolls back if it grows.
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

/// What the providers of a node have executed since it started.
[[nodiscard]] call_counts counts_of(const monitor::v1::StatsQuery::Reply& x);

/// Whether more calls fail than before, by more than 1 percentage point.
/// @param is_last There will be no further counts. Otherwise few calls say nothing yet.
[[nodiscard]] bool
is_worse(const call_counts& now, const call_counts& before, bool is_last);

} // namespace troupe::apps
