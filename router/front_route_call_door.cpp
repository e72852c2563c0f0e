#include "router/front_route_call_door.hpp"

#include "router/service_http_door.hpp"

#include <utility>

namespace troupe::router {

void call_for_front(
  const external_calls_actor& calls, front_call x, actors::client_identity who,
  const http_responder& respond) {
  auto request = service_request_of(
    std::move(x.request),
    to_text(byte_size{x.body_bytes_max}) + " (body_max of the route)");
  request.trace = trace_in(x.trace);
  request.attachments = std::move(x.attachments);
  answer_with_call(
    calls, std::move(request), called_method{std::move(x.service), std::move(x.method)},
    std::move(who), x.sender, respond);
}

} // namespace troupe::router
