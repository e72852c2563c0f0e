/// Settings of load balancing among *targets* (servers or service instances), and of the *ejection*
/// (temporary exclusion) of targets that fail or are slow.
#pragma once

#include "actors/base/config_key.hpp"

#include <chrono>
#include <cstdint>
#include <vector>

namespace troupe::router {

/// Bound of `balance_config::compared_max`.
inline constexpr auto compared_limit = std::uint32_t{64};

struct balance_config {
  /// Balancers that compare targets look at all of them up to this number, and at as many
  /// random ones if there are more. Larger finds better targets, smaller costs less.
  std::uint32_t compared_max = 16;

  /// `shortest_response`: response times that differ by less than this share are equal.
  /// Larger spreads requests better, smaller prefers fast targets more.
  double equal_within = 0.1;

  /// `p2c` (power of two choices): a target that always fails counts as this many times slower.
  double failure_cost = 10;

  /// `consistent_hash`: points on the ring for each target of weight 100. More make the
  /// shares more even: their standard deviation is 1/sqrt(virtual_nodes).
  std::uint32_t virtual_nodes = 160;

  /// `consistent_hash`: a target with more than this many times its share of the active
  /// requests passes further ones on to the next target. Larger keeps more keys in their
  /// place, smaller evens out the load. 0: no bound.
  double load_bound = 1.25;

  /// `round_robin`: longest order of targets before it repeats. Shares are exact if the
  /// weights, divided by their common factor, add up to no more than this.
  std::uint32_t rotation_max = 16'384;

  /// The newest answer's share in the averages of response time and failures. Larger
  /// follows changes faster, smaller ignores single bad answers.
  double newest_share = 0.125;

  /// Without an answer for this long, the averages of a target count as unknown, so that it
  /// is tried again. Shorter tries slow targets more often.
  std::chrono::milliseconds remembered{5'000};

  [[nodiscard]] static const std::vector<config_key>& keys();
};

struct health_config {
  /// A target is ejected after this many failures without an answer between them. Smaller
  /// finds dead targets sooner, larger forgives short faults.
  std::uint32_t failures_in_row = 5;

  /// A target is ejected when at least this share of its requests fail.
  double failure_ratio = 0.3;

  /// A target is ejected when its response time is this many times the median of its group
  /// and longer than `slow_min`.
  double slow_factor = 5;
  std::chrono::milliseconds slow_min{5};

  /// Answers needed to judge failures and response time. Fewer finds faults sooner, more
  /// avoids ejecting a target for bad luck.
  std::uint32_t answers_min = 20;

  /// Time between two health checks of a group: the targets that share the same requests.
  std::chrono::milliseconds interval{500};

  /// Time until an ejected target is tried again. Doubles after each failed trial, up to
  /// `ejection_max`, which is also the longest time until a repaired target is noticed.
  std::chrono::milliseconds ejection{1'000};
  std::chrono::milliseconds ejection_max{3'000};

  /// Single requests in a row that an ejected target must answer to be used again.
  std::uint32_t trials = 3;

  /// Largest share of a group that may be ejected at once. Larger avoids more failures,
  /// smaller leaves more capacity when the measurements are wrong.
  double ejected_max = 0.5;

  /// Time in which the share of a target grows from 0 to its weight after it has
  /// recovered. Longer is gentler to targets with cold caches.
  std::chrono::milliseconds slow_start{2'000};

  [[nodiscard]] static const std::vector<config_key>& keys();

  /// None, or ec::invalid_config naming key, value and range.
  [[nodiscard]] error validate() const;
};

} // namespace troupe::router
