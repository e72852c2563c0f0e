/// Measures the load, latency and failures of one load-balanced target (server), for all callers on
/// a node. Its group *ejects* (suspends) an unhealthy target until single *trial* requests succeed.
/// Thread-safe. When two threads report at the same moment, the averages may lose one of the
/// answers; the number of active requests is always exact.
#pragma once

#include "actors/base/time.hpp"

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

namespace troupe::router {

class target_group;

/// How a request ended, as far as its target is concerned.
enum class request_result : std::uint8_t {
  answered, ///< Also with an error, if the request itself is to blame.
  failed,   ///< No answer in time, a broken connection, a fault of the target.
  refused,  ///< The target had too much to do. This alone does not make it unhealthy.
};

/// Why a target is not used.
enum class ejection_reason : std::uint8_t { none, dead, fails_often, slow };

[[nodiscard]] std::string_view to_string(ejection_reason x);

/// A time in which the share of a target grows from 0 to its whole weight.
struct ramp {
  time_point from{};
  time_point until{};
};

// Aligned, so that callers of different targets do not disturb each other's caches.
class alignas(64) target_load {
public:
  /// @pre `group` is not null.
  target_load(std::shared_ptr<target_group> group, ramp warm_up);

  [[nodiscard]] target_group& group() const { return *group_; }

  /// Requests under way.
  [[nodiscard]] std::uint32_t active() const {
    return active_.load(std::memory_order_relaxed);
  }

  /// Open connections without a request. Set by those who keep connections.
  [[nodiscard]] std::uint32_t inactive() const {
    return inactive_.load(std::memory_order_relaxed);
  }
  void inactive_are(std::uint32_t count) {
    inactive_.store(count, std::memory_order_relaxed);
  }

  /// Whether it has answered lately. Otherwise its averages are unknown.
  [[nodiscard]] bool measured(time_point now) const;

  /// The average response time. Unknown: that of the whole group. At least 1 us.
  [[nodiscard]] duration response_time(time_point now) const;

  /// The average share of failed requests, from 0 to 1.
  [[nodiscard]] double failure_ratio(time_point now) const;

  /// The share of its weight that the target should get, from 0 to 1.
  [[nodiscard]] double ramped(time_point now) const;

  [[nodiscard]] ejection_reason ejected() const {
    return ejected_.load(std::memory_order_relaxed);
  }

  /// When an ejected target will be tried again.
  [[nodiscard]] time_point next_trial() const {
    return time_point{duration{next_trial_.load(std::memory_order_relaxed)}};
  }

  /// True if the target is ejected and due for a trial, and no other trial is under way.
  /// The caller must then send a request, as a trial.
  [[nodiscard]] bool begin_trial(time_point now);

  // The next two are for owners with their own health checks. They need `ejected_max` = 0.

  /// Sets whether balancers may use the target.
  void usable_is(bool x) {
    ejected_.store(
      x ? ejection_reason::none : ejection_reason::dead, std::memory_order_relaxed);
  }

  /// Gives the target a share that grows during `x`.
  void warm_up(ramp x) {
    ramp_from_.store(x.from.time_since_epoch().count(), std::memory_order_relaxed);
    ramp_until_.store(x.until.time_since_epoch().count(), std::memory_order_relaxed);
  }

private:
  friend class active_request;
  friend class target_group;

  /// The response time for one kind of requests, such as a method.
  struct kind_time {
    std::atomic<std::uint64_t> kind{0}; // 0: the entry is free.
    std::atomic<duration::rep> latest{0};
    std::atomic<duration::rep> average{0}; // 0: there were no two answers yet.
    std::atomic<duration::rep> measured_at{0};
    std::atomic<std::uint32_t> answers{0}; // Counted since the last health check.
  };

  void end(request_result result, duration took, time_point now, std::uint64_t kind);
  void measure(std::uint64_t kind, duration took, time_point now);
  [[nodiscard]] kind_time* entry_for(std::uint64_t kind, time_point now);
  [[nodiscard]] bool is_recent(const kind_time& x, time_point now) const;

  std::shared_ptr<target_group> group_;
  std::atomic<std::uint32_t> active_{0};
  std::atomic<std::uint32_t> inactive_{0};

  // Averages.
  std::atomic<duration::rep> response_time_{0}; // 0: never measured.
  std::atomic<duration::rep> measured_at_{0};
  std::atomic<float> failure_ratio_{0};

  // Requests since the group's last health check.
  std::atomic<std::uint32_t> ended_{0};
  std::atomic<std::uint32_t> failed_{0};
  std::atomic<std::uint32_t> failed_in_row_{0};

  // Written by the group, under its mutex.
  std::atomic<duration::rep> ramp_from_;
  std::atomic<duration::rep> ramp_until_;
  std::atomic<duration::rep> next_trial_{0};
  std::atomic<ejection_reason> ejected_{ejection_reason::none};
  std::atomic<bool> in_trial_{false};
  std::uint32_t trials_passed_ = 0;
  duration ejection_{};

  std::array<kind_time, 32> kinds_; // A hash table. Further kinds are not compared.
};

/// Counts a request as active until `end` or destruction. Destruction without `end` means that the
/// caller has given up, and does not affect the target's health.
class active_request {
public:
  active_request() = default;

  /// @param trial `begin_trial` returned true for it.
  active_request(std::shared_ptr<target_load> target, time_point now, bool trial);

  active_request(active_request&& other) noexcept
      : target_{std::exchange(other.target_, nullptr)}, began_{other.began_},
        trial_{other.trial_} {}
  active_request& operator=(active_request&& other) noexcept;
  ~active_request() {
    if (target_)
      release();
  }

  /// Records the result and latency of the request. Only the first call counts.
  /// @param kind A hash of its method. Only response times of the same kind are compared.
  void end(request_result result, time_point now, std::uint64_t kind = 0);

  /// Null after the end.
  [[nodiscard]] const std::shared_ptr<target_load>& target() const { return target_; }

private:
  void release();

  std::shared_ptr<target_load> target_;
  time_point began_;
  bool trial_ = false;
};

} // namespace troupe::router
