/// Plugs web sessions (what web servers remember of a user between requests) into a node.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router {

/// Returns the *part* (node component) with the shell commands that list and end sessions. The part
/// also offers `web_session_actor`, which serves the sessions' REST interface, to other parts.
[[nodiscard]] parts::part web_sessions_part();

} // namespace troupe::router
