/// Answers requests about sessions at an HTTP port (router/sessions/http_session.hpp).
#pragma once

#include "actors/access/rights.hpp"
#include "router/http/handler_io.hpp"
#include "router/sessions/web_session_actor.hpp"

namespace troupe::router {

/// @param sessions null: the node is not ready
/// @param rights the client's; they must allow the access to the session's key
/// @pre the path of `x` begins with `sessions_path`.
void answer_session(
  const web_session_actor& sessions, http_request x, const actors::rights_ptr& rights,
  const http_responder& respond);

} // namespace troupe::router
