/// The clock and the timers of a node. Actors use no other source of time.
///
/// There is one per node; it outlives the actors, which hold a pointer to it. CAF's clock
/// does not suffice, because a simulation runs many nodes in one actor system, each with
/// a clock that is wrong in its own way (`actors/sim/clock.hpp`). Thread-safe.
///
/// Timers cannot be cancelled. A handler must check whether its timer message is still
/// relevant. A pending timer keeps its message in memory, so the message should be small.
/// A timer whose receiver has ended has no effect.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"

#include <cstdint>
#include <type_traits>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/detail/type_traits.hpp>
#include <caf/fwd.hpp>
#include <caf/make_message.hpp>
#include <caf/message.hpp>
#include <caf/response_type.hpp>

namespace troupe::actors {

/// Whether a newly started node may use its wall clock to expire keys and start scheduled jobs. The
/// node first compares the clock with those of other nodes.
enum class wall_trust : std::uint8_t {
  comparing, ///< The comparison is under way, and may show that the clock is wrong.
  alone,     ///< No other node has answered for a while.
  trusted,   ///< The clock may be used. This state is final.
};

class node_clock : public noncopyable {
public:
  virtual ~node_clock() = default;

  [[nodiscard]] virtual time_point now() const = 0; ///< Monotonic time.

  /// Returns a cached `now()`, read at the first call in the current run of an actor or task on an
  /// event loop. Outside of loops, it equals `now()`. The value may be older than the message being
  /// handled, so never check a lease with it.
  [[nodiscard]] time_point recent() const;

  /// Clears this thread's cache for `recent`. Event loops call it when a new run begins.
  static void forget_recent();

  /// Returns the wall-clock time, for timestamps and expiry dates only. It can jump, so
  /// never use it for time-outs or to order events.
  [[nodiscard]] virtual wall_point wall_time() const = 0;

  /// Returns how far the wall clock can be trusted. Call it before reading `wall_time`.
  [[nodiscard]] virtual wall_trust trust() const { return wall_trust::trusted; }

  /// Sends `content` to `receiver` when `delay` has passed on this clock. The message has
  /// no sender.
  /// @pre `delay` is not negative.
  virtual void
  schedule(caf::strong_actor_ptr receiver, duration delay, caf::message content)
    = 0;

  /// Sends `xs...` to `self` after `delay`. Does not compile if the interface of `self`
  /// has no such message.
  template <class Self, class... Ts>
  void after(Self* self, duration delay, Ts&&... xs) {
    using arguments = caf::detail::type_list<caf::detail::strip_and_convert_t<Ts>...>;
    static_assert(
      caf::response_type_unbox<typename Self::signatures, arguments>::valid,
      "the interface of the actor has no such message");
    schedule(
      caf::actor_cast<caf::strong_actor_ptr>(self), delay,
      caf::make_message(std::forward<Ts>(xs)...));
  }
};

/// The clock of a node in production. It reads CLOCK_BOOTTIME, which includes the time
/// that the machine was suspended, so that leases expire during suspension. Timers go to
/// the clock of the actor system, so in a node its event loop runs them.
class boottime_clock final : public node_clock {
public:
  /// @pre `system` outlives the clock.
  explicit boottime_clock(caf::actor_system& system) : system_{&system} {}

  [[nodiscard]] time_point now() const override;
  [[nodiscard]] wall_point wall_time() const override;
  void
  schedule(caf::strong_actor_ptr receiver, duration delay, caf::message content) override;

private:
  caf::actor_system* system_;
};

} // namespace troupe::actors
