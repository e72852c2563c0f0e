#include "router/front/proxy/route_call_io.hpp"

#include "router/calls/outside_attachments.hpp"
#include "router/calls/service_http_io.hpp"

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
  // A route may list any field, and the client chooses its value.
  std::erase_if(request.attachments, [](const auto& each) {
    return each.first != client_address_attachment && is_reserved_attachment(each.first);
  });
  answer_with_call(
    calls, std::move(request), called_method{std::move(x.service), std::move(x.method)},
    std::move(who), x.sender, respond);
}

} // namespace troupe::router
