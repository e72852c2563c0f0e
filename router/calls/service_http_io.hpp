/// Serves `POST /svc/SERVICE/METHOD`: turns an HTTP request into an RPC, and responds with JSON.
#pragma once

#include "router/calls/external_calls_actor.hpp"
#include "router/calls/service_http.hpp"
#include "router/http/handler_io.hpp"

namespace troupe::router {

/// Makes the call through the actor `calls` as the client `who`, and responds with the result.
/// `calls` may be null: the node is not ready. If `x` is a response already, it is sent.
void answer_with_call(
  const external_calls_actor& calls, call_or_response x, actors::client_identity who,
  http_responder respond);

} // namespace troupe::router
