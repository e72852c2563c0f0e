/// Limits retries to a share of the requests, so that they cannot swamp overloaded servers. A
/// node's callers of one group of servers share a budget. Thread-safe. Source: Twitter's Finagle.
#pragma once

#include "actors/base/config_key.hpp"
#include "actors/base/time.hpp"

#include <atomic>
#include <cstdint>
#include <vector>

namespace troupe::router {

struct retry_budget_config {
  /// Retries allowed for each request. Larger hides more failures, smaller adds less load
  /// when targets are overloaded.
  double ratio = 0.2;

  /// Retries allowed in each second in any case, for groups with few requests.
  std::uint32_t per_second = 3;

  /// Unused retries that are kept for later. Larger lets more requests fail at once.
  std::uint32_t saved_max = 100;

  [[nodiscard]] static const std::vector<config_key>& keys();
};

class retry_budget {
public:
  /// @pre `config` is valid.
  explicit retry_budget(retry_budget_config config);

  /// Earns `ratio` retries. Call it for the first attempt of each request.
  void request_sent();

  /// Returns true and counts the retry, if one is allowed at `now`.
  [[nodiscard]] bool take(time_point now);

  /// Whether `take` would return true.
  [[nodiscard]] bool allows(time_point now) const;

private:
  const retry_budget_config config_;
  const std::int64_t earned_each_; // In millionths of a retry, as is `saved_`.
  const std::int64_t saved_max_;
  std::atomic<std::int64_t> saved_{0};
  std::atomic<std::uint64_t> this_second_{0}; // [u40 second][u24 retries taken in it]
};

} // namespace troupe::router
