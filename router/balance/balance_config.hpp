/// Settings of the balancers.
#pragma once

#include "actors/base/config_key.hpp"
#include "actors/base/error.hpp"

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

  /// `p2c`: a target that fails all requests counts as this many times slower.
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

} // namespace troupe::router
