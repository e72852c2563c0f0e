#include "router/calls/service_http.hpp"

#include "actors/base/saved_text.hpp"
#include "actors/parts/json.hpp"
#include "router/calls/call_errors.hpp"
#include "router/calls/outside_attachments.hpp"

#include <algorithm>

namespace troupe::router {

namespace {

constexpr std::size_t key_bytes_max = 255;

service_response failed(const error& why, const std::string& trace) {
  return {
    status_of(code_of(why)),
    parts::json_object(
      {{"code", code_name_of(why)}, {"why", troupe::sentence_of(why)}, {"trace", trace}})
      + '\n'};
}

// Other bytes could not travel to other nodes: texts in messages are UTF-8.
bool is_name(std::string_view text) {
  return !text.empty()
         && std::ranges::all_of(text, [](char x) { return x > ' ' && x <= '~'; });
}

error take_attachments_and_deadline(const service_request& x, external_call& to) {
  auto wanted = attachments{};
  for (const auto& [name, value] : x.attached_fields)
    if (auto wrong = add_attachment(wanted, name, value))
      return wrong;
  if (auto wrong = check_outside_attachments(wanted))
    return wrong;
  to.attachments.merge(wanted);
  if (x.timeout_ms.empty())
    return {};
  const auto deadline = parse_deadline_ms(x.timeout_ms, "Connect-Timeout-Ms");
  if (!deadline)
    return deadline.error();
  to.deadline = *deadline;
  to.limits_deadline = true;
  return {};
}

} // namespace

unsigned status_of(ec code) {
  switch (code) {
    case ec::invalid_argument:
    case ec::invalid_config:
    case ec::malformed:
      return 400;
    case ec::unauthorized:
      return 403;
    case ec::not_found:
      return 404;
    case ec::already_exists:
    case ec::wrong_state:
      return 409;
    case ec::too_large:
      return 413;
    case ec::app_failed: // The request is right, but the service refuses it.
      return 422;
    case ec::link_lost:
      return 502;
    case ec::busy:
    case ec::provider_limit:
    case ec::consumer_limit:
    case ec::caller_limit:
    case ec::stopping:
    case ec::unreachable:
      return 503;
    case ec::deadline_exceeded:
      return 504;
    default:
      return 500;
  }
}

bool is_foreign(std::string_view origin, std::string_view host) {
  const auto end_of_scheme = origin.find("://");
  return !origin.empty()
         && (end_of_scheme == std::string_view::npos || origin.substr(end_of_scheme + 3) != host);
}

expected<called_method> method_in(std::string_view path) {
  // A group has a slash of its own: /svc/group/interface:version/method
  const auto rest = path.substr(service_path.size());
  const auto slash = rest.rfind('/');
  if (slash == std::string_view::npos || slash == 0 || slash + 1 == rest.size())
    return fail(
      ec::not_found, "'" + std::string{path}
                       + "' names no method; write /svc/SERVICE/METHOD, such as "
                         "/svc/hello.Greeter/Greet");
  return called_method{
    std::string{rest.substr(0, slash)}, std::string{rest.substr(slash + 1)}};
}

std::variant<external_call, service_response>
call_of(service_request x, const expected<called_method>& what) {
  if (x.method != "POST") {
    auto result = failed(fail(ec::invalid_argument, "services are called with POST"), {});
    result.status = 405;
    result.allow = "POST";
    return result;
  }
  if (is_foreign(x.origin, x.host)) {
    auto result = failed(
      fail(
        ec::invalid_argument,
        "the page " + x.origin
          + " may not call services here; call them from its server"),
      {});
    result.status = 403;
    return result;
  }
  x.body.erase(0, x.body.size() - without_byte_order_mark(x.body).size());
  if (!x.body_limit.empty())
    return response_to(
      fail(ec::too_large, "the body of a request ends at " + x.body_limit));
  if (x.idempotency_key.size() > key_bytes_max)
    return response_to(fail(
      ec::invalid_argument,
      "Idempotency-Key has at most " + std::to_string(key_bytes_max) + " bytes"));
  if (!what)
    return response_to(what.error());
  if (!is_name(what->service) || !is_name(what->method))
    return response_to(fail(
      ec::not_found, "a service or method has no such name; use letters and digits"));
  auto result = external_call{
    .service = what->service,
    .method = what->method,
    .content = x.body.empty() ? "{}" : std::move(x.body),
    .key = std::move(x.idempotency_key),
    .attachments = std::move(x.attachments),
    .trace = x.trace};
  if (const auto wrong = take_attachments_and_deadline(x, result))
    return response_to(wrong);
  return result;
}

service_response response_to(const external_answer& x) {
  if (x.why)
    return failed(x.why, to_string(x.trace));
  return {x.stored ? 202U : 200U, x.content + "\n"};
}

service_response response_to(const error& why) { return failed(why, {}); }

} // namespace troupe::router
