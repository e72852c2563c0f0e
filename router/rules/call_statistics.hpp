/// Metrics and concurrency limit for one method of a service, at the calling node (caller) or at
/// the serving node (provider). Wrap each call in a `counted_call`. Thread-safe.
/// The metrics are named `troupe_router_caller_...` and `troupe_router_provider_...`.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/metrics.hpp"
#include "actors/base/time.hpp"

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

namespace troupe::router {

enum class call_party : std::uint8_t { caller, provider };

class call_statistics {
public:
  /// @param to Outlives this object.
  call_statistics(
    metrics_registry& to, call_party party, const std::string& service,
    const std::string& method);

  /// Counts a call that is not executed.
  void refused(ec why);

private:
  friend class counted_call;

  void count_error(ec why);

  metrics_registry& metrics_;
  std::string prefix_; // Begins the metrics' names.
  metric_labels labels_;
  counter& calls_;
  counter& failures_;
  counter& refusals_;
  histogram& duration_;
  std::atomic<std::uint32_t> in_progress_{0}; // Only those that began with a limit.
  /// By code, also those of later versions. Null until there is such an error.
  std::array<std::atomic<counter*>, 256> errors_{};
};

/// A call in progress, until it has ended or is destroyed.
class counted_call {
public:
  counted_call() = default;

  /// Begins a call. The result converts to false if `max` calls are in progress already. With `max`
  /// 0 there is no limit, and the call does not count towards the limit of other calls.
  [[nodiscard]] static counted_call
  begin(const std::shared_ptr<call_statistics>& by, std::uint32_t max);

  counted_call(counted_call&& other) noexcept
      : by_{std::move(other.by_)}, limited_{other.limited_} {}
  counted_call& operator=(counted_call&& other) noexcept {
    std::swap(by_, other.by_);
    std::swap(limited_, other.limited_);
    return *this;
  }
  ~counted_call();

  explicit operator bool() const { return by_ != nullptr; }

  /// Records the duration and the outcome (`why` is empty on success). Only the first report
  /// counts.
  void end(const error& why, duration took);

private:
  counted_call(std::shared_ptr<call_statistics> by, bool limited)
      : by_{std::move(by)}, limited_{limited} {}

  std::shared_ptr<call_statistics> by_; // Null after the end.
  bool limited_ = false;
};

} // namespace troupe::router
