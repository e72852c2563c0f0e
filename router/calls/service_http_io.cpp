#include "router/calls/service_http_io.hpp"

#include "actors/base/text.hpp"
#include "router/http/trace_parent.hpp"

#include <utility>
#include <variant>

#include <caf/send.hpp>

namespace troupe::router {

service_request service_request_of(http_request&& x, const std::string& body_limit) {
  return {
    .method = x.method,
    .body = std::move(x.body),
    .body_limit = x.is_too_large ? body_limit : "",
    .idempotency_key = x.field("idempotency-key"),
    .host = x.field("host"),
    .origin = x.field("origin"),
    .timeout_ms = x.field("connect-timeout-ms")};
}

trace_id trace_in(std::string_view digits) {
  auto result = uuid{};
  return parse(digits, result) ? trace_id{result} : trace_id{};
}

void answer_with_call(
  const external_calls_actor& calls, service_request x,
  const expected<called_method>& what, actors::client_identity who,
  const std::string& sender, const http_responder& respond) {
  const auto answer = [respond](service_response made) {
    auto fields = http_fields{};
    if (!made.allow.empty())
      fields.emplace_back("Allow", made.allow);
    respond({made.status, "application/json", std::move(made.body), std::move(fields)});
  };
  auto made = call_of(std::move(x), what);
  if (auto* refused = std::get_if<service_response>(&made))
    return answer(std::move(*refused));
  if (!calls)
    return answer(response_to(
      fail(ec::stopping, "this node is not ready; use another one, or try again soon")));
  auto& call = std::get<external_call>(made);
  call.who = std::move(who);
  if (!call.key.empty() && !sender.empty())
    call.key += "\n" + sender + call.content;
  caf::anon_send(
    calls, external_request{std::move(call), [answer](const external_answer& result) {
                              answer(response_to(result));
                            }});
}

void call_by_path(
  const external_calls_actor& calls, http_request x, actors::client_identity who,
  const std::string& body_limit, const http_responder& respond) {
  const auto what = method_in(x.path);
  const auto trace = trace_parent::parse(x.field("traceparent"));
  auto attached = decltype(service_request::attached_fields){};
  for (const auto& [name, value] : x.fields)
    if (equals_ignoring_case(
          std::string_view{name}.substr(0, attached_field_prefix.size()),
          attached_field_prefix))
      attached.emplace_back(lower_case(name.substr(attached_field_prefix.size())), value);
  auto request = service_request_of(std::move(x), body_limit);
  request.attached_fields = std::move(attached);
  if (trace)
    request.trace = trace_in(trace->trace());
  answer_with_call(calls, std::move(request), what, std::move(who), {}, respond);
}

} // namespace troupe::router
