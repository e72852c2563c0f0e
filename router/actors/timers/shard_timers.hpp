/// Fires the timers (calls stored for later) of entities (persistent actors) in one shard that this
/// node leads: moves due ones into the outbox, the shard's queue of messages to deliver. It does
/// the I/O that `timer_queue` asks for. Call `tick` when `queue().wait` has passed.
/// Create it with `std::make_shared`. Replies that arrive after its destruction are ignored.
#pragma once

#include "actors/base/metrics.hpp"
#include "router/actors/timers/moment.hpp"
#include "router/actors/timers/timer_queue.hpp"
#include "router/data/row_tools.hpp"

#include <memory>

namespace troupe::router {

class shard_timers : public std::enable_shared_from_this<shard_timers> {
public:
  /// The references outlive the object.
  struct tools {
    const row_tools& rows; ///< Reads and writes the shard.
    histogram& lateness;   ///< Records how late timers fire.
    std::function<moment()> now;
    std::function<void()> changed; ///< Called when `queue().wait` may have changed.
  };

  explicit shard_timers(tools with) : with_{std::move(with)} {}

  [[nodiscard]] timer_queue& queue() { return queue_; }
  void tick(moment at) { perform(queue_.tick(at.now, at.wall)); }

private:
  using event = std::function<timer_queue::output(timer_queue&, moment)>;

  [[nodiscard]] std::function<void(const event&)> reporter();
  void perform(timer_queue::output out);
  void read(const timer_queue::scan& x);
  void fire(timer_queue::write x);

  tools with_;
  timer_queue queue_;
};

} // namespace troupe::router
