#include "router/front/proxy/call_io.hpp"

#include "actors/base/text.hpp"
#include "router/calls/event_stream.hpp"
#include "router/calls/outside_attachments.hpp"
#include "router/calls/service_http_io.hpp"
#include "router/front/proxy/whole_request_wire.hpp"
#include "router/front/routes/forwarding.hpp"
#include "router/front/routes/response_fields.hpp"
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

trace_context trace_for_service(const request& x, const http_fields& fields) {
  auto result = trace_context{trace_id{x.trace.id()}};
  // The proxy has invented that parent. Only a decision against sampling needs it.
  if (x.begins_trace && !x.has_own_parent && (x.trace.flags() & sampled_flag) != 0)
    return result;
  if (const auto parent = x.trace.parent(); parent != placeholder_parent) {
    result.parent = parent;
    result.flags = x.trace.flags() & known_trace_flags;
  }
  if (!x.begins_trace)
    result.set_tracestate(tracestate_in(fields));
  return result;
}

} // namespace

bool reads_events(const front::route& route, const request_head& x) {
  return !route.service.empty() && !route.whole_request && asks_for_events(x);
}

call_exchange::~call_exchange() { all_held_bytes_ -= held_bytes_; }

void call_exchange::prepare(
  const request_head& head, const route_walk& walk, bool is_from_proxy) {
  const auto& info = walk.info();
  const auto& about = client_.about();
  const auto& rule = *about.where->rule;
  client_.report().result.server = rule.service;
  call_.service = rule.service;
  call_.method = rule.method.empty() ? walk.rest() : rule.method;
  call_.request = request_of(head);
  call_.trace = trace_for_service(about, call_.request.fields);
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
  call_.body_bytes_max = walk.body_bytes_max();
  call_.attachments.emplace(client_address, about.client);
  for (const auto& name : rule.attached_fields)
    if (const auto value = head.find(name); !value.empty() && is_ascii(value))
      call_.attachments.emplace(name, value);
  // Different clients may choose the same key.
  for (const auto& [name, value] : call_.attachments)
    if (name != client_address || call_.attachments.size() == 1)
      call_.sender.append(name).append("=").append(value).append("\n");
  if (reads_events(rule, head))
    prepare_events(head, info);
  if (head.body_bytes > call_.body_bytes_max)
    refuse_body();
}

void call_exchange::prepare_events(const request_head& head, const request_info& info) {
  call_.request.query = info.query.value_or("");
  // As in CORS, "*" does not cover a request with the visitor's credentials.
  const auto is_anonymous
    = head.find("cookie").empty() && head.find("authorization").empty();
  if (const auto origin = head.find("origin"); !origin.empty())
    for_each_field(
      edit_response(*client_.about().where->rule, info, {200}, {}),
      [&](std::string_view name, std::string_view value) {
        if (equals_ignoring_case(name, "access-control-allow-origin"))
          call_.is_shared = (value == "*" && is_anonymous) || value == origin;
      });
  call_.send_events = [this](event_source x) {
    x.failed = [this](unsigned status) { client_.report().result.status = status; };
    events_ = open_event_stream(std::move(x), client_, loop_);
  };
}

void call_exchange::output_moved() {
  if (events_)
    events_->output_moved();
}

void call_exchange::client_ended() {
  if (events_)
    events_->client_ended();
}

void call_exchange::server_leaves() {
  if (events_)
    events_->server_leaves();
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

/// Lets a request pass the checks of all calls over HTTP, as a POST with the whole of it as its body.
void wrap_whole_request(http_request& x, bool is_encrypted) {
  x.body = whole_request_to_wire(x, is_encrypted);
  // The same-origin policy keeps the responses to these from other sites.
  const auto is_safe = x.method == "GET" || x.method == "HEAD" || x.method == "OPTIONS";
  x.method = "POST";
  // Repeats differ in their fields, so only the method can tell which requests are equal.
  std::erase_if(x.fields, [is_safe](const auto& each) {
    return equals_ignoring_case(each.first, idempotency_key_field)
           || (is_safe && equals_ignoring_case(each.first, "origin"));
  });
}

void call_with_whole_request(
  const external_calls_actor& calls, external_call x, const http_responder& respond) {
  x.request.form = content_form::protobuf;
  caf::anon_send(
    calls, external_request{std::move(x), [respond](const external_answer& answer) {
                              respond(whole_response_to(answer));
                            }});
}

void add_route_context(call& from, call_request& to) {
  to.trace = std::move(from.trace);
  to.attachments = std::move(from.attachments);
  // A route may list any field, and the client chooses its value.
  std::erase_if(to.attachments, [](const auto& each) {
    return each.first != client_address_attachment && is_reserved_attachment(each.first);
  });
}

void stream_for_front(
  const external_calls_actor& calls, call x, actors::client_identity who) {
  auto made = stream_of(
    std::move(x.request), {std::move(x.service), std::move(x.method)}, x.is_shared);
  if (auto* what = std::get_if<external_call>(&made))
    add_route_context(x, what->request);
  x.send_events({calls, std::move(made), std::move(who), std::move(x.may_stay)});
}

} // namespace

void call_for_front(
  const external_calls_actor& calls, call x, actors::client_identity who,
  const http_responder& respond) {
  if (x.send_events)
    return stream_for_front(calls, std::move(x), std::move(who));
  if (x.is_whole)
    wrap_whole_request(x.request, x.is_encrypted);
  const auto limit = x.request.is_too_large
                       ? to_text(byte_size{x.body_bytes_max}) + " (body_max of the route)"
                       : "";
  auto made
    = call_of(std::move(x.request), {std::move(x.service), std::move(x.method)}, limit);
  auto* what = std::get_if<external_call>(&made);
  if (what == nullptr || !calls) // It is refused.
    return answer_with_call(calls, std::move(made), std::move(who), respond);
  add_route_context(x, what->request);
  if (x.is_whole) {
    what->request.idempotent = x.may_repeat;
    what->who = std::move(who);
    return call_with_whole_request(calls, std::move(*what), respond);
  }
  if (!what->key.empty() && !x.sender.empty()) // Keeps the keys of clients apart.
    what->key += "\n" + x.sender + what->request.content;
  answer_with_call(calls, std::move(made), std::move(who), respond);
}

} // namespace troupe::router::front
