/// The part of a node that serves the sessions of web applications.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router {

/// Lists and ends the sessions of web servers. Publishes `web_session_actor`, which answers
/// requests of HTTP clients about them.
[[nodiscard]] parts::part web_sessions_part();

} // namespace troupe::router
