#include "monitor/http/port_path_io.hpp"

#include "actors/engine/asio_loop.hpp"
#include "actors/parts/rights_of.hpp"
#include "monitor/health/posix_figures.hpp"
#include "monitor/http/api_io.hpp"
#include "monitor/http/console_io.hpp"
#include "monitor/http/event_streams_io.hpp"
#include "monitor/http/health_io.hpp"
#include "monitor/http/login_io.hpp"
#include "monitor/http/port_config.hpp"
#include "monitor/stats/prometheus.hpp"
#include "router/calls/external_calls_actor.hpp"
#include "router/calls/service_http.hpp"
#include "router/calls/service_http_io.hpp"
#include "router/grpc/providers/lease_io.hpp"
#include "router/http/handler_io.hpp"
#include "router/sessions/web_session_io.hpp"

#include <utility>

namespace troupe::monitor {

namespace {

using router::http_request;
using router::http_responder;
using router::http_response;

/// Answers GET at once.
auto showing(
  const parts::environment& in, http_response (*show)(const parts::environment&)) {
  return [&in, show](const port_request& x) {
    const auto is_get = x.head.method == "GET" || x.head.method == "HEAD";
    return router::answer_at_once(
      x.head, x.client,
      is_get ? show(in)
             : http_response{
               405, "text/plain", "only GET and HEAD\n", {{"Allow", "GET, HEAD"}}});
  };
}

/// Answers when the body has arrived.
auto serving(
  const parts::environment& in,
  void (*serve)(
    const parts::environment&, const actors::peer_proof& who, http_request,
    const http_responder&)) {
  return [&in, serve,
          body_max = in.config_of<http_port_config>().body_max](const port_request& x) {
    return router::collect_request(
      x.head, x.client, in.loops->of_node(), body_max.bytes,
      [&in, serve, who = x.who](http_request request, const http_responder& respond) {
        serve(in, who, std::move(request), respond);
      });
  };
}

std::unique_ptr<router::http_exchange>
answer_health(const parts::environment& in, const port_request& x) {
  const auto is_get = x.head.method == "GET" || x.head.method == "HEAD";
  const auto checks = health_checks_of(x.head.target);
  if (!is_get || (!checks.data && !checks.caught_up))
    return showing(in, show_health)(x);
  return router::collect_request(
    x.head, x.client, in.loops->of_node(), 0,
    [&in, checks](const http_request&, const http_responder& respond) {
      show_checked_health(in, checks, respond);
    });
}

http_response show_metrics(const parts::environment& in) {
  return {
    200,
    prometheus_content_type,
    prometheus_text(process_metrics()) + prometheus_text(in.context.metrics->snapshot()),
    {}};
}

void call_service(
  const parts::environment& in, const actors::peer_proof& who, http_request x,
  const http_responder& respond) {
  const auto limit = x.is_too_large ? to_text(in.config_of<http_port_config>().body_max)
                                        + " (http.body_max)"
                                    : "";
  router::answer_with_call(
    in.locator->get<router::external_calls_actor>(),
    router::call_at_path(std::move(x), limit),
    {who.role, who.name, parts::rights_of(who, in.locator)}, respond);
}

void serve_session(
  const parts::environment& in, const actors::peer_proof& who, http_request x,
  const http_responder& respond) {
  router::answer_session(
    in.locator->get<router::web_session_actor>(), std::move(x),
    parts::rights_of(who, in.locator), respond);
}

void serve_lease(
  const parts::environment& in, const actors::peer_proof& who, http_request x,
  const http_responder& respond) {
  router::grpc::answer_lease(
    *in.locator, std::move(x), {who.role, who.name, parts::rights_of(who, in.locator)},
    respond);
}

} // namespace

std::vector<port_path> port_paths(const parts::environment& in, event_streams& events) {
  using enum port_access;
  return {
    {health_path, everybody, [&](const port_request& x) { return answer_health(in, x); }},
    {"/metrics", viewers, showing(in, show_metrics)},
    {router::service_path, apps, serving(in, call_service)},
    {router::sessions_path, apps, serving(in, serve_session)},
    {router::grpc::lease_path, apps, serving(in, serve_lease)},
    {"/api/events", all_keys, [&](const port_request& x) { return events.open(x); }},
    {"/api", all_keys, serving(in, answer_api)},
    {"/api/", all_keys, serving(in, answer_api)},
    {"/login", everybody, [&](const port_request& x) { return log_in(in, x); }},
    {"/logout", everybody, log_out},
    {"/", everybody, send_console_file},
  };
}

} // namespace troupe::monitor
