/// Load shedding: decides whether a *provider* (the actor that executes a service's calls) accepts
/// a call, on arrival and again when the call leaves the queue.
///
/// Calls wait in the order of their arrival. An overloaded provider that executed them all would
/// begin each one shortly before its deadline, and finish none in time. So it refuses a call whose
/// wait and execution would take longer than the call's time. The estimate follows from how long
/// each method has kept the provider's thread lately. An idle provider accepts every call, so a
/// wrong estimate is corrected.
///
/// For each call: `arrive`, `take` when dequeued, then `begins` and `returned`. `arrive` and the
/// destructor of `place` are thread-safe; only the provider calls the rest. `method` is an index
/// into the constructor's `methods`. Cost: O(1).
#pragma once

#include "actors/base/time.hpp"
#include "router/calls/call.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::router {

/// How long something usually takes: the median of the last three times. So a single slow run,
/// such as one whose thread was preempted, changes nothing. 0 until two times are known.
class usual_time {
public:
  void add(duration x) {
    latest_ = {latest_[1], latest_[2], x};
    count_ = std::min(count_ + 1, 2);
  }

  [[nodiscard]] bool is_known() const { return count_ == 2; }

  [[nodiscard]] duration value() const {
    const auto [low, high] = std::minmax(latest_[0], latest_[1]);
    return std::clamp(latest_[2], low, high);
  }

private:
  std::array<duration, 3> latest_{};
  int count_ = 0;
};

class admission {
public:
  /// A permit: counts a call towards the limits until destroyed. Must not outlive the admission.
  class place {
  public:
    place() = default;
    place(place&& other) noexcept
        : in_{std::exchange(other.in_, nullptr)}, method_{other.method_} {}
    place& operator=(place&& other) noexcept {
      std::swap(in_, other.in_);
      std::swap(method_, other.method_);
      return *this;
    }
    ~place() {
      if (in_ != nullptr)
        in_->release(method_);
    }

    explicit operator bool() const { return in_ != nullptr; }

  private:
    friend class admission;

    place(admission* in, std::size_t method) : in_{in}, method_{method} {}

    admission* in_ = nullptr;
    std::size_t method_ = 0;
  };

  /// @param calls_max Limits the waiting and running calls of all methods together.
  admission(std::size_t calls_max, const std::vector<std::string>& methods);

  /// Limits the concurrent calls of one method. 0: no limit.
  void limit_is(std::size_t method, std::uint32_t calls_max);

  /// Admits `x` to the queue, and notes that in `x.arrived`. Fails with ec::busy or
  /// ec::provider_limit. A call with an idempotency key may wait uncounted beyond a limit, because
  /// it may be a retry of a counted call.
  [[nodiscard]] error arrive(std::size_t method, invocation& x, time_point now);

  /// Ends the wait of `x` and returns its place. If the place is empty, get one from `count`.
  [[nodiscard]] place take(std::size_t method, const invocation& x, time_point now);

  /// Counts a call that has no place. Keep `result` until the call ends. Fails with
  /// ec::busy at the total limit, and with ec::provider_limit at that of the method.
  [[nodiscard]] error count(std::size_t method, place& result);

  /// Whether a call with this time left would end too late, while others wait for the thread.
  [[nodiscard]] bool is_hopeless(std::size_t method, duration left) const;

  /// Call these before and after running the method, to measure how long it occupies the thread.
  void begins(std::size_t method, time_point now);
  void returned(std::size_t method, time_point now);

private:
  struct method_load {
    std::string name;
    std::atomic<std::uint32_t> calls_max{0};
    std::atomic<std::uint32_t> calls{0};
    std::atomic<duration> cost{duration::zero()}; // A copy of `usual`, for other threads.
    std::atomic<bool> cost_is_known{false};
    usual_time usual;
  };

  [[nodiscard]] error acquire(std::size_t method);
  void release(std::size_t method);
  [[nodiscard]] duration expected_wait(time_point now) const;

  std::size_t calls_max_;
  std::vector<method_load> methods_;
  std::atomic<std::size_t> calls_{0};
  std::atomic<std::size_t> waiting_{0};
  std::atomic<duration::rep> waiting_cost_{0};
  std::atomic<bool> in_method_{false};
  std::atomic<time_point> next_turn_{time_point{}}; // When the thread should be free.
  time_point began_;
};

/// Limits how many nodes may call one method. A node counts for a minute after its last call.
/// Does no I/O. Not thread-safe. Cost: O(log nodes), or O(nodes) for a node that is refused.
class consumer_nodes {
public:
  static constexpr auto remembered = duration{std::chrono::minutes{1}};

  /// Notes a call of `node`. Returns false if `max` other nodes use the method already. `max` = 0
  /// refuses all, so skip this call if there is no limit.
  [[nodiscard]] bool admit(std::string_view node, std::uint32_t max, time_point now);

private:
  std::map<std::string, time_point, std::less<>> last_calls_; // By node.
};

} // namespace troupe::router
