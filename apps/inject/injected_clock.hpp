/// Wraps a node's clock so that the test fault `wall_jump` can shift its time of day. Thread-safe.
#pragma once

#include "actors/engine/node_clock.hpp"

#include <atomic>
#include <chrono>
#include <utility>

namespace troupe::apps {

class injected_clock final : public actors::node_clock {
public:
  /// @pre `inner` outlives this clock.
  explicit injected_clock(actors::node_clock& inner) : inner_{&inner} {}

  /// Sets the offset that `wall_time` adds. The monotonic `now` and timers are not affected.
  void set_wall_error(duration x) { wall_error_.store(x, std::memory_order_relaxed); }

  [[nodiscard]] time_point now() const override { return inner_->now(); }

  [[nodiscard]] wall_point wall_time() const override {
    return inner_->wall_time()
           + std::chrono::duration_cast<wall_point::duration>(
             wall_error_.load(std::memory_order_relaxed));
  }

  void schedule(
    caf::strong_actor_ptr receiver, duration delay, caf::message content) override {
    inner_->schedule(std::move(receiver), delay, std::move(content));
  }

private:
  actors::node_clock* inner_;
  std::atomic<duration> wall_error_{};
};

} // namespace troupe::apps
