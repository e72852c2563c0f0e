#include "router/front/proxy/route_call_io.hpp"

#include "router/calls/outside_attachments.hpp"
#include "router/calls/service_http_io.hpp"
#include "router/front/proxy/whole_request_wire.hpp"

#include <utility>
#include <variant>

#include <caf/send.hpp>

namespace troupe::router::front {

namespace {

http_response as_http(service_response x) {
  return {x.status, "application/json", std::move(x.body), {}};
}

http_response whole_response_to(const external_answer& x) {
  if (x.why || x.stored)
    return as_http(response_to(x));
  auto result = whole_response_from_wire(x.content);
  if (result)
    return std::move(*result);
  auto refusal = as_http(
    response_to(external_answer{.why = result.error(), .content = {}, .trace = x.trace}));
  refusal.status = 502;
  return refusal;
}

/// `request` passes the checks of all calls over HTTP, as a POST with the message as its body.
void call_with_whole_request(
  const external_calls_actor& calls, service_request request, const front::call& x,
  actors::client_identity who, const http_responder& respond) {
  // The same-origin policy keeps the responses to these from other sites.
  if (request.method == "GET" || request.method == "HEAD" || request.method == "OPTIONS")
    request.origin.clear();
  request.method = "POST";
  // Repeats differ in their fields, so only the method can tell which requests are equal.
  request.idempotency_key.clear();
  auto made = call_of(std::move(request), called_method{x.service, x.method});
  if (auto* refused = std::get_if<service_response>(&made))
    return respond(as_http(std::move(*refused)));
  if (!calls)
    return respond(as_http(response_to(
      fail(ec::stopping, "this node is not ready; use another one, or try again soon"))));
  auto& call = std::get<external_call>(made);
  call.form = content_form::protobuf;
  call.idempotent = x.may_repeat;
  call.who = std::move(who);
  caf::anon_send(
    calls, external_request{std::move(call), [respond](const external_answer& answer) {
                              respond(whole_response_to(answer));
                            }});
}

} // namespace

void call_for_front(
  const external_calls_actor& calls, call x, actors::client_identity who,
  const http_responder& respond) {
  if (x.is_whole)
    x.request.body = whole_request_to_wire(x.request, x.is_encrypted);
  auto request = service_request_of(
    std::move(x.request),
    to_text(byte_size{x.body_bytes_max}) + " (body_max of the route)");
  request.trace = trace_in(x.trace);
  request.attachments = std::move(x.attachments);
  // A route may list any field, and the client chooses its value.
  std::erase_if(request.attachments, [](const auto& each) {
    return each.first != client_address_attachment && is_reserved_attachment(each.first);
  });
  if (x.is_whole)
    return call_with_whole_request(calls, std::move(request), x, std::move(who), respond);
  answer_with_call(
    calls, std::move(request), called_method{std::move(x.service), std::move(x.method)},
    std::move(who), x.sender, respond);
}

} // namespace troupe::router::front
