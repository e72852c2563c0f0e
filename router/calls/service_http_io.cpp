#include "router/calls/service_http_io.hpp"

#include <utility>
#include <variant>

#include <caf/send.hpp>

namespace troupe::router {

namespace {

http_response http_response_of(service_response x) {
  auto fields = http_fields{};
  if (!x.allow.empty())
    fields.emplace_back("Allow", x.allow);
  return {x.status, "application/json", std::move(x.body), std::move(fields)};
}

} // namespace

void answer_with_call(
  const external_calls_actor& calls, call_or_response x, actors::client_identity who,
  http_responder respond) {
  if (auto* refusal = std::get_if<service_response>(&x))
    return respond(http_response_of(std::move(*refusal)));
  if (!calls)
    return respond(http_response_of(response_to(
      fail(ec::stopping, "this node is not ready; use another one, or try again soon"))));
  auto& call = std::get<external_call>(x);
  call.who = std::move(who);
  caf::anon_send(
    calls,
    external_request{std::move(call), [to = std::move(respond)](external_answer answer) {
                       to(http_response_of(response_to(std::move(answer))));
                     }});
}

} // namespace troupe::router
