#include "router/front/proxy/call_io.hpp"

#include "router/calls/outside_attachments.hpp"
#include "router/calls/service_http_io.hpp"
#include "router/front/proxy/whole_request_wire.hpp"
#include "router/front/routes/forwarding.hpp"
#include "router/http/response.hpp"

#include <algorithm>
#include <variant>

#include <caf/send.hpp>

namespace troupe::router::front {

namespace {

constexpr auto client_address = "client_address";

// Otherwise slow clients could fill the memory.
constexpr auto all_held_bytes_max = std::size_t{256} << 20;

// Attachments are texts in UTF-8, and a field can have any bytes.
bool is_ascii(std::string_view text) {
  return std::ranges::all_of(
    text, [](char x) { return static_cast<unsigned char>(x) < 128; });
}

} // namespace

call_exchange::~call_exchange() { all_held_bytes_ -= held_bytes_; }

void call_exchange::prepare(
  const request_head& head, std::string_view path, const request_info& info,
  bool is_from_proxy) {
  const auto& about = client_.about();
  const auto& rule = *about.where->rule;
  client_.report().result.server = rule.service;
  call_.service = rule.service;
  call_.method = rule.method.empty() ? path : rule.method;
  call_.request = request_of(head);
  is_head_ = head.method == "HEAD";
  if (rule.whole_request) {
    call_.is_whole = true;
    call_.is_encrypted = info.is_encrypted;
    call_.may_repeat = rule.retry_unsafe || is_head_ || head.method == "GET";
    call_.request.path = info.bare;
    call_.request.query = info.query.value_or("");
    correct_origin(call_.request.fields, head.host, is_from_proxy);
    std::erase_if(call_.request.fields, [&](const auto& x) {
      return !is_allowed_name(x.first, rule.field_names);
    });
  }
  call_.body_bytes_max = rule.body_bytes_max();
  call_.trace = about.trace.trace();
  call_.attachments.emplace(client_address, about.client);
  for (const auto& name : rule.attached_fields)
    if (const auto value = head.find(name); !value.empty() && is_ascii(value))
      call_.attachments.emplace(name, value);
  // Different clients may choose the same key.
  for (const auto& [name, value] : call_.attachments)
    if (name != client_address || call_.attachments.size() == 1)
      call_.sender.append(name).append("=").append(value).append("\n");
  if (head.body_bytes > call_.body_bytes_max)
    refuse_body();
}

void call_exchange::receive(std::string_view payload, bool last) {
  if (called_)
    return;
  call_.request.body += payload;
  held_bytes_ += payload.size();
  all_held_bytes_ += payload.size();
  if (call_.request.body.size() > call_.body_bytes_max)
    return refuse_body();
  if (all_held_bytes_ > all_held_bytes_max) {
    called_ = true;
    client_.skip_body();
    return respond({503, "text/plain", "too many requests for services\n", {}});
  }
  if (last)
    call();
}

void call_exchange::refuse_body() {
  call_.request.body.clear();
  call_.request.is_too_large = true;
  client_.skip_body(); // Nobody reads the rest.
  call();
}

void call_exchange::call() {
  called_ = true;
  caller_(
    std::move(call_), [self = std::weak_ptr{self_}, &loop = loop_](http_response x) {
      loop.post([self, x = std::move(x)] {
        if (const auto exchange = self.lock())
          (*exchange)->respond(x);
      });
    });
}

void call_exchange::respond(const http_response& x) {
  if (x.status == 204 || x.status == 304) { // They have neither a type nor a length.
    auto fields = std::string{};
    for (const auto& [name, value] : x.fields)
      append_field(name, value, fields);
    client_.send_head({x.status, fields}, {});
  } else {
    send_response(client_, x, is_head_, {});
  }
  client_.finish();
}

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
