/// The actor that snapshots a node's metrics every minute, and reports how much its counters and
/// histograms have grown in the last minutes. One per node.
#pragma once

#include "actors/engine/behavior.hpp"
#include "monitor/stats/metrics_history.hpp"

#include <cstdint>
#include <optional>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::monitor {

/// Asks for the increase in the current minute and `minutes` complete minutes before it.
struct window_query {
  std::uint32_t minutes = 0;
};

using metrics_history_actor = caf::typed_actor<
  // Returns a shorter window if fewer minutes are stored.
  caf::replies_to<window_query>::with<metrics_window>,
  // Private: the actor's own timer.
  caf::reacts_to<caf::tick_atom>>;

struct metrics_history_state {
  static inline constexpr const char* name = "metrics-history";
  std::optional<metrics_history> core;
};

/// Starts the actor with an empty history; pass it to `spawn`.
/// @pre `context` outlives the actor; `config` is valid.
metrics_history_actor::behavior_type make_metrics_history(
  metrics_history_actor::stateful_pointer<metrics_history_state> self,
  const actors::actor_context* context, const metrics_history_config& config);

} // namespace troupe::monitor

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::window_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::metrics_window)
