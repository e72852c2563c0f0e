/// The actor that records a node's request counts and latencies per second, for the command `live`.
/// One per node. It copies them to one other node, the *backup node*, so they survive a crash. It
/// reads the metrics after each wall-clock second. After an idle second, it sleeps until a request.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/engine/behavior.hpp"
#include "monitor/live/live_history.hpp"
#include "monitor/live/request_meter.hpp"

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::monitor {

struct seconds_query {
  unix_second first = 0; ///< The earliest second to return.
};

struct known_seconds {
  std::vector<node_seconds> nodes;
};

struct foreign_seconds {
  node_seconds what;
};

struct requests_began {};

using live_actor = caf::typed_actor<
  // Returns the per-second figures of this node, and the copies that it keeps for others.
  caf::replies_to<seconds_query>::with<known_seconds>,
  // Stores a copy of another node's figures.
  caf::replies_to<foreign_seconds>::with<caf::ok_atom>,
  // Private: the metrics have counted a new request.
  caf::reacts_to<requests_began>,
  // Private: the actor's own timer.
  caf::reacts_to<caf::tick_atom>>;

struct live_environment {
  const actors::actor_context* context = nullptr; ///< Outlives the actor.
  std::string source;                             ///< Identifies this node's process.

  /// Sends a copy to the backup node. Calls `done` in the actor, with the name of the backup node.
  std::function<void(
    live_actor::pointer self, const live_history::copy&,
    std::function<void(const expected<std::string>&)> done)>
    pass;
};

/// The actor's state. Only its message handlers call these functions.
class live_state : public noncopyable {
public:
  static inline constexpr const char* name = "live";
  using pointer = live_actor::stateful_pointer<live_state>;

  explicit live_state(pointer self) : self_{self} {}
  ~live_state();

  void start(live_environment environment);
  void wake(); ///< Sets the timer for the end of this second, unless it is set.
  void tick(); ///< Records the second that has ended, and sends the copy.
  [[nodiscard]] live_history& book() { return *history_; }

private:
  void set_alarm();
  void pass_on();

  pointer self_;
  live_environment environment_;
  std::optional<request_meter> meter_;
  std::optional<live_history> history_;
  std::optional<time_point> counting_since_; // Set while the timer is.
};

/// Starts the actor; pass it to `spawn`.
live_actor::behavior_type
make_live(live_actor::stateful_pointer<live_state> self, live_environment environment);

} // namespace troupe::monitor

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::seconds_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::known_seconds)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::foreign_seconds)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::requests_began)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::live_environment)
