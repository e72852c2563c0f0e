/// Records a node's request counts and latencies per second in a `live_history`. One per node.
///
/// While there are requests, it reads their metrics at the end of each second of the wall clock.
/// After a second without any, it sets no timer, and the next request wakes it.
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
  unix_second first = 0;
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
  // Keeps a copy for another node.
  caf::replies_to<foreign_seconds>::with<caf::ok_atom>,
  // Private: from the alarm of the metrics.
  caf::reacts_to<requests_began>,
  // Private: the actor's own timer.
  caf::reacts_to<caf::tick_atom>>;

struct live_environment {
  const actors::actor_context* context = nullptr; ///< Outlives the actor.
  std::string source;                             ///< Names this run of the node.

  /// Sends a copy to the backup node. Calls `done` in the actor, with the name of the backup node.
  std::function<void(
    live_actor::pointer self, const live_history::copy&,
    std::function<void(const expected<std::string>&)> done)>
    pass;
};

class live_state : public noncopyable {
public:
  static inline constexpr const char* name = "live";
  using pointer = live_actor::stateful_pointer<live_state>;

  explicit live_state(pointer self) : self_{self} {}
  ~live_state();

  void start(live_environment environment);
  void wake();
  void tick();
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

/// Spawn function.
live_actor::behavior_type
make_live(live_actor::stateful_pointer<live_state> self, live_environment environment);

} // namespace troupe::monitor

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::seconds_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::known_seconds)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::foreign_seconds)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::requests_began)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::live_environment)
