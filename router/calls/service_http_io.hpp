/// Serves `POST /svc/SERVICE/METHOD`: turns an HTTP request into an RPC, and responds with JSON.
#pragma once

#include "router/calls/external_calls_actor.hpp"
#include "router/calls/service_http.hpp"
#include "router/http/handler_io.hpp"

#include <string>
#include <string_view>

namespace troupe::router {

/// Converts an HTTP request. `body_limit` names the size limit and its setting, for errors.
[[nodiscard]] service_request
service_request_of(http_request&& x, const std::string& body_limit);

/// Parses a hexadecimal trace id. Returns the nil id if `digits` are invalid.
[[nodiscard]] trace_id trace_in(std::string_view digits);

/// Calls `what` through the actor `calls` as the client `who`, and responds with the result. A
/// non-empty `sender` and the body are appended to any idempotency key, to keep clients apart.
/// An error in `what` becomes the response, and a null `calls` gives ec::stopping.
void answer_with_call(
  const external_calls_actor& calls, service_request x,
  const expected<called_method>& what, actors::client_identity who,
  const std::string& sender, const http_responder& respond);

/// Calls the method that the path of `x` names. `calls` may be null: the node is not ready.
/// @param body_limit Names the size limit and its setting, for error messages.
void call_by_path(
  const external_calls_actor& calls, http_request x, actors::client_identity who,
  const std::string& body_limit, const http_responder& respond);

} // namespace troupe::router
