/// Gives every actor safe default handlers for unexpected messages, errors and exceptions.
///
/// With the defaults of CAF (the C++ Actor Framework), one unexpected message can end two actors:
/// the receiver returns an error, and a sender without an error handler terminates. So every
/// `make_x` (the function that builds an actor's behavior) begins with `install_defaults`:
///
/// | event | reaction |
/// |---|---|
/// | message without a handler | is counted and dropped |
/// | request without a handler | is counted and fails with ec::invalid_argument |
/// | `caf::ping_atom` | is answered with `caf::pong_atom` |
/// | `continuation` | is run (`in_worker.hpp`) |
/// | error that answers no request | is counted |
/// | DOWN message | is counted; actors that monitor others replace this handler |
/// | exit message | ends the actor with the reason in the message |
/// | exception from a handler | is logged; actor and request end with ec::internal |
///
/// Supervisors send `caf::ping_atom` to find actors that are stuck in a handler.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/log.hpp"
#include "actors/base/metrics.hpp"
#include "actors/engine/node_clock.hpp"

#include <string>
#include <type_traits>

#include <caf/fwd.hpp>
#include <caf/scheduled_actor.hpp>
#include <caf/stateful_actor.hpp>

namespace troupe::actors {

class workers;

/// Services that all actors of a node share. There is one per node, and it outlives them.
struct actor_context {
  node_clock* clock = nullptr;
  metrics_registry* metrics = nullptr;
  logger log;
  actors::workers* workers = nullptr; ///< Threads for long work. Null in simulations.
};

/// Counters for all actors with the same `name()`.
struct behavior_metrics {
  behavior_metrics(metrics_registry& registry, const std::string& actor);

  counter& dropped_messages; ///< Messages that had no handler.
  counter& errors;           ///< Errors that arrived outside any request.
  counter& downs;            ///< Unhandled DOWN messages (a monitored actor has ended).
  counter& exceptions;       ///< Exceptions that ended an actor.
};

/// Installs the handlers above. Call it first in `make_x`, so that exceptions from the
/// rest of `make_x` are handled as well.
/// @pre `context` outlives the actor; its clock and metrics are set.
void install_defaults(caf::scheduled_actor* self, const actor_context* context);

/// Does the same for an actor with a state.
///
/// CAF constructs the state as `State(self)` if that compiles. In C++20 it does for an aggregate
/// whose first member is a bool or a pointer, which then holds the actor's address. This function
/// rejects such a state at compile time. Declare a constructor to fix it: `x_state() = default;`.
template <class State, class Base>
void install_defaults(
  caf::stateful_actor<State, Base>* self, const actor_context* context) {
  using pointer = caf::stateful_actor<State, Base>*;
  static_assert(
    !std::is_aggregate_v<State> || !std::is_constructible_v<State, pointer>,
    "CAF would initialise the first member with the actor's address; "
    "declare a default constructor");
  install_defaults(static_cast<caf::scheduled_actor*>(self), context);
}

/// Converts an error of CAF to one with a troupe code (`ec`); returns any other value unchanged.
/// Use it in error handlers of requests and for the reason in DOWN messages.
[[nodiscard]] error ours(const error& e);

/// Returns true if an actor that ended with `reason` had finished or was told to stop.
[[nodiscard]] bool ended_normally(const error& reason);

} // namespace troupe::actors
