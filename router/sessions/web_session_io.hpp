/// Connects the node's HTTP server to the REST interface of stored web sessions, `/sessions/...`.
#pragma once

#include "actors/access/rights.hpp"
#include "router/http/handler_io.hpp"
#include "router/sessions/web_session_actor.hpp"

namespace troupe::router {

/// Parses `x`, lets the actor `sessions` execute it, and passes the response to `respond`. Answers
/// 503 if `sessions` is null (node not ready), and 403 if the client's `rights` exclude the key.
/// @pre the path of `x` begins with `sessions_path`.
void answer_session(
  const web_session_actor& sessions, http_request x, const actors::rights_ptr& rights,
  const http_responder& respond);

} // namespace troupe::router
