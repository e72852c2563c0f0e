#include "router/front/proxy/service_io.hpp"

#include "actors/base/text.hpp"
#include "router/front/proxy/head_checks.hpp"

#include <algorithm>
#include <optional>
#include <string>

namespace troupe::router::front {

namespace {

constexpr auto challenge_prefix = std::string_view{"/.well-known/acme-challenge/"};

/// Returns nothing if the request does not belong to a trace yet.
std::optional<trace_parent> trace_of(const request_head& x) {
  const auto is_trace = [](const http_field& y) { return y.id == field_id::traceparent; };
  const auto found = std::ranges::find_if(x.fields, is_trace);
  if (found == x.fields.end() || std::any_of(found + 1, x.fields.end(), is_trace))
    return std::nullopt;
  return trace_parent::parse(found->value);
}

} // namespace

void front_service::use(const front::config& config) {
  config_ = &config;
  real_ip_ = {lower_case(config.real_ip_field), config.real_ip_recursive};
}

std::unique_ptr<http_exchange> front_service::begin(
  const request_head& head, http_client& client, front::entrance entrance) {
  const auto from_proxy = trusted_.contains(client.address());
  const auto trace = trace_of(head);
  auto result = std::make_unique<request_context>(
    tools_,
    request{
      .plan = plan,
      .subject = access_subject{head},
      .client = plan->rules().real_ip ? plan->client_of(client.address(), head)
                : from_proxy ? client_behind(trusted_, client.address(), head, real_ip_)
                             : std::string{client.address()},
      .since = tools_.clock.now(),
      .trace = trace ? *trace : begin_trace(),
      .begins_trace = !trace},
    head, client,
    visit_origin{entrance, from_proxy, from_proxy && config_->trust_forwarded_proto});
  if (const auto status = status_of_unfit(head, *config_)) {
    result->start_with(plain_answer(status));
    return result;
  }
  // An unknown token goes to the routes, because another client of ACME may be behind them.
  auto proof = certificates != nullptr && head.target.starts_with(challenge_prefix)
                 ? certificates->challenge(head.path().substr(challenge_prefix.size()))
                 : std::string{};
  if (proof.empty())
    result->start();
  else
    result->start_with({200, "application/octet-stream", std::move(proof)});
  return result;
}

void front_service::rejected(
  std::string_view client, unsigned status, std::string_view first_line) {
  const auto request = front::request{
    .plan = plan,
    .subject = access_subject{first_line},
    .client = std::string{client},
    .trace = begin_trace()};
  tools_.reporter.ended({request, {.status = status}});
}

trace_parent front_service::begin_trace() {
  // 0 is not valid.
  return {random_.draw_uuid(), random_() | 1, random_.chance(config_->recorded_ratio)};
}

} // namespace troupe::router::front
