/// Searches the shards of which this node is the master for sessions of web servers.
///
/// Reading blocks on the disk, so production spawns the actor detached. If a row cannot be
/// read, the actor ends with the error, and with it the node.
#pragma once

#include "actors/engine/behavior.hpp"
#include "router/data/snapshot_cell.hpp"
#include "router/sessions/session_search.hpp"
#include "router/sessions/session_stores.hpp"

#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router {

struct sessions_found {
  std::size_t count = 0;
  std::vector<web_session> sessions; ///< At most `session_filter::kept_max`.
};

using session_search_actor = caf::typed_actor<
  // From the node's questions. Rows that were written in the last moments may be missing.
  caf::replies_to<session_filter>::with<sessions_found>>;

struct session_search_state {
  static inline constexpr const char* name = "session-search";
};

/// Spawn function.
/// @pre the pointers outlive the actor.
session_search_actor::behavior_type make_session_search(
  session_search_actor::stateful_pointer<session_search_state> self,
  const actors::actor_context* context, const snapshot_cell* locator,
  const session_stores* stores, const web_sessions_config& config);

} // namespace troupe::router

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::session_filter)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::sessions_found)
