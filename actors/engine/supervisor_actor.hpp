/// An Erlang-style supervisor: an actor that starts, monitors, restarts and stops child actors.
///
/// A restarted child is a new actor with a new handle. The child's `start` function must
/// therefore publish the handle where other actors look it up.
///
/// When a supervisor ends for any reason, even if it is killed, it kills its children.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/engine/messages.hpp"
#include "actors/engine/supervisor.hpp"

#include <concepts>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <caf/actor_cast.hpp>
#include <caf/actor_control_block.hpp>
#include <caf/error.hpp>
#include <caf/fwd.hpp>
#include <caf/replies_to.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::actors {

struct child_spec;

using supervisor_actor = caf::typed_actor<
  // Returns the tree of this supervisor. Child supervisors must answer within the given
  // time; the children of one that does not are shown as "unknown".
  caf::replies_to<atom::tree, duration>::with<tree_node>,
  // Adds a child after all others and starts it. Fails with ec::already_exists if the
  // name is taken, and with ec::stopping if the supervisor is shutting down.
  caf::replies_to<caf::add_atom, child_spec>::with<void>,
  // Stops and removes a child. Answers before the child has ended. Fails with
  // ec::not_found for an unknown name.
  caf::replies_to<caf::delete_atom, std::string>::with<void>,
  // Ends the actors of this name anywhere in the tree, as an exception would. The name of a
  // supervisor stands for its first child.
  caf::reacts_to<atom::crash, std::string>,
  // Makes the child supervisor of this name restart all its children. Empty name: this supervisor.
  caf::reacts_to<atom::renew, std::string>,
  // From children: the answer to a watchdog ping.
  caf::reacts_to<caf::pong_atom>,
  // Private: the actor's own timer.
  caf::reacts_to<caf::tick_atom>>;

/// A child actor, created implicitly from any typed handle.
struct child_handle {
  template <class... Sigs>
  child_handle(const caf::typed_actor<Sigs...>& x)
      : actor{caf::actor_cast<caf::strong_actor_ptr>(x)},
        supervises{std::same_as<caf::typed_actor<Sigs...>, supervisor_actor>} {}

  caf::strong_actor_ptr actor;
  bool supervises; ///< True if it is a `supervisor_actor`.
};

/// Spawns a child and publishes its handle. Runs in the supervisor's thread, so it must
/// not block. Objects that it refers to must outlive the supervisor. If it returns an
/// error, the supervisor tries again as if the child had crashed.
using start_function = std::function<expected<child_handle>(caf::actor_system&)>;

/// Describes a child. The child is killed if it takes longer than `shutdown_deadline` to stop.
struct child_spec {
  std::string name;
  start_function start;
  restart_kind restart = restart_kind::permanent; ///< By default, after any exit.
  duration shutdown_deadline = child_rule{}.shutdown_deadline;
  duration watchdog{}; ///< Interval of the pings that detect a stuck child. 0: no pings.
};

/// The private state of the actor. `core` makes all decisions; string keys are names of children.
struct supervisor_state : noncopyable {
  supervisor_state() = default;
  ~supervisor_state();

  std::string name = "supervisor";
  const actor_context* context = nullptr;
  std::optional<supervisor> core;
  std::map<std::string, start_function> starts;
  std::map<std::string, child_handle> running;
  std::map<caf::actor_id, std::string> names;
  counter* restarts = nullptr;
  std::multiset<time_point> ticks; ///< Due times of the pending timers.
  error exit_reason;
  /// Called instead of exiting after too many restarts. Cleared once the actor is told to exit.
  std::function<void(const error&)> gave_up;
  bool is_off = false; ///< `gave_up` was called, and the children stay stopped.
};

/// Pass this to `spawn` to create a supervisor, which starts `children` in order.
/// @pre `context` outlives the actor; the names of the children differ; `config` is valid.
supervisor_actor::behavior_type make_supervisor(
  supervisor_actor::stateful_pointer<supervisor_state> self, const actor_context* context,
  std::string name, supervisor_config config, std::vector<child_spec> children);

} // namespace troupe::actors

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::child_spec)
