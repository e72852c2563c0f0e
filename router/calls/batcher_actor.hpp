/// Batches the service calls and results that an actor sends, into one message for each receiver,
/// in order. A `batcher` is no actor itself, but a member of its owning actor.
///
/// When it buffers the first item, the batcher sends `send_held` to its owning actor. So the owner
/// first handles the messages already in its mailbox (a *turn*), and then calls `end_turn`.
///
/// Code of the app may block its actor while something is held. For such an owner, the batcher
/// also sets a timer, whose message `held_too_long` must be handled when it is enqueued: on the
/// thread of the clock, by `flush_overdue`. Only the owner calls the other functions.
#pragma once

#include "actors/engine/node_clock.hpp"
#include "router/calls/call.hpp"

#include <chrono>
#include <cstddef>
#include <mutex>
#include <vector>

#include <caf/actor_control_block.hpp>

namespace troupe::router {

class batcher {
public:
  /// How long a blocked owner can delay what it has sent.
  static constexpr auto hold_max = duration{std::chrono::milliseconds{2}};

  /// @pre `owner` outlives this object.
  explicit batcher(caf::actor_control_block* owner) : owner_{owner} {}

  /// Enables the timer for an owner that may block. `clock` must outlive the owner.
  void guard_with(actors::node_clock* clock) { clock_ = clock; }

  /// Call it before the owner handles a message. Unless more work follows, the first few items are
  /// sent at once, so a lone call costs neither a further message nor a timer.
  void begin_event(bool more_follows) { at_once_ = more_follows ? 0 : at_once_max; }

  /// Sends or buffers a call. `now` is when its time left, `x.remaining`, was computed.
  void send(const caf::strong_actor_ptr& to, invocation&& x, time_point now);

  /// Sends or buffers a result. Its call must have had `takes_batches` set.
  void send(const caf::strong_actor_ptr& to, invocation_result&& x);

  /// Sends all buffered items. Call it before sending a message that must not overtake them. `send`
  /// flushes by itself at `batch_count_max` items or `batch_bytes_max` bytes.
  void flush();

  /// Flushes. Call it on the message `send_held`.
  void end_turn();

  /// Flushes for a blocked owner. Call it on the message `held_too_long`. Thread-safe.
  void flush_overdue();

private:
  static constexpr auto at_once_max = 4;

  /// Has either calls or results.
  struct pending_batch {
    caf::strong_actor_ptr to;
    std::vector<invocation> calls{};
    std::vector<invocation_result> results{};
  };

  [[nodiscard]] bool may_go_at_once();
  /// Returns where the next call or result for `to` goes. Call it under the lock.
  [[nodiscard]] pending_batch&
  make_room(const caf::strong_actor_ptr& to, bool for_call, std::size_t bytes);
  void send_all();
  template <class Message>
  void deliver(const caf::strong_actor_ptr& to, Message x);
  void deliver(pending_batch& x);

  caf::actor_control_block* owner_;
  actors::node_clock* clock_ = nullptr;
  int at_once_ = 0;
  bool may_hold_ = false;       // False: nothing is held, and no other thread is sending.
  bool turn_end_asked_ = false; // `send_held` is in the mailbox.

  std::mutex mutex_; // Guards all below. Held while they are sent, for their order.
  std::vector<pending_batch> batches_;
  std::size_t count_ = 0;
  std::size_t bytes_ = 0;
  std::size_t usual_size_ = 0; // The size of the last batch, to reserve the next one.
  bool timer_is_set_ = false;
};

} // namespace troupe::router
