/// Outlier detection (a circuit breaker for each target) in a group of load-balanced targets. All
/// callers on a node share the group.
///
/// A target that fails often, or is much slower than the others, is ejected: balancers do
/// not use it. After a while single requests try it again. When enough of them succeed, it
/// gets a growing share of requests. At most `health_config::ejected_max` of a group are
/// ejected at once, so that a common fault cannot leave a group empty. Response times are
/// compared for each kind of requests, such as a method.
///
/// Thread-safe. There is no timer: answers drive the checks.
#pragma once

#include "actors/base/containers.hpp"
#include "actors/base/time.hpp"
#include "router/balance/config.hpp"
#include "router/balance/target_load.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

namespace troupe::router {

/// Whether `target_group::set_suspended` has ejected `x`.
[[nodiscard]] inline bool is_suspended(const target_load& x) {
  return x.next_trial() == time_point::max();
}

class target_group {
public:
  /// @pre Both configs are valid.
  target_group(balance_config balancing, health_config health);

  [[nodiscard]] const balance_config& balancing() const { return balancing_; }
  [[nodiscard]] const health_config& health() const { return health_; }

  /// Replaces the members of the group. Others are no longer compared with them.
  void members_are(std::vector<std::weak_ptr<target_load>> all);

  /// Ejects the member `target` without trials, or ends that. It is for an owner that knows that
  /// the target is slow, and does not count towards `ejected_max`. Repeating it changes nothing.
  void set_suspended(target_load& target, bool suspends, time_point now);

  /// The median of the healthy targets' averages; 0 if none is known.
  [[nodiscard]] duration typical_response_time() const {
    return duration{typical_response_time_.load(std::memory_order_relaxed)};
  }

  [[nodiscard]] bool any_ejected() const {
    return ejected_.load(std::memory_order_relaxed) > 0;
  }

private:
  friend class active_request;
  friend class target_load;

  /// Looks at all members if it is time.
  void consider(time_point now);
  void failed_in_row(target_load& target, time_point now);
  void trial_ended(
    target_load& target, request_result result, duration took, time_point now,
    std::uint64_t kind);

  using members = std::vector<std::shared_ptr<target_load>>;
  [[nodiscard]] members present() const;
  void compare(const members& all, time_point now);
  void find_typical_times(const members& all, time_point now);
  [[nodiscard]] bool judge_times(target_load& x, time_point now) const;
  [[nodiscard]] duration slow_from(std::uint64_t kind) const;
  void
  eject(target_load& target, ejection_reason why, const members& all, time_point now);
  void recover(target_load& target, time_point now);

  const balance_config balancing_;
  const health_config health_;
  std::atomic<duration::rep> typical_response_time_{0};
  std::atomic<duration::rep> next_look_{0};
  std::atomic<std::size_t> ejected_{0}; // Counts the ejected members.
  std::mutex mutex_;                    // Guards the members, and the ejection of each.
  std::vector<std::weak_ptr<target_load>> members_;
  std::map<std::uint64_t, duration> typical_by_kind_; // Guarded, too.
};

/// Owns the `target_load` (measurements) of each target, and keeps it when the target list changes.
/// `Key` identifies a target until it restarts. Afterwards it has another key.
template <class Key>
class load_pool {
public:
  /// @pre `group` is not null, and no other pool's.
  explicit load_pool(std::shared_ptr<target_group> group) : group_{std::move(group)} {}

  struct member {
    Key key;
    ramp warm_up{}; ///< The slow-start period, if the target is new.
  };

  /// Replaces the members, and returns their loads in order. Drops the loads of former members.
  [[nodiscard]] std::vector<std::shared_ptr<target_load>>
  members_are(const std::vector<member>& members) {
    auto result = std::vector<std::shared_ptr<target_load>>{};
    auto next = std::map<Key, std::shared_ptr<target_load>>{};
    for (const auto& x : members) {
      const auto* known = find_or_null(loads_, x.key);
      result.push_back(
        known != nullptr ? *known : std::make_shared<target_load>(group_, x.warm_up));
      next.emplace(x.key, result.back());
    }
    loads_ = std::move(next);
    group_->members_are({result.begin(), result.end()});
    return result;
  }

private:
  std::shared_ptr<target_group> group_;
  std::map<Key, std::shared_ptr<target_load>> loads_;
};

} // namespace troupe::router
