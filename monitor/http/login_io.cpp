#include "monitor/http/login_io.hpp"

#include "cluster/keys/client_keys.hpp"
#include "monitor/http/api_request.hpp"
#include "monitor/http/client_fields.hpp"
#include "monitor/http/port_config.hpp"
#include "router/http/cookies.hpp"
#include "router/http/handler_io.hpp"

#include <chrono>
#include <string>
#include <utility>

namespace troupe::monitor {

namespace {

std::unique_ptr<router::http_exchange>
answer(const port_request& x, const api_answer& what, router::http_fields fields = {}) {
  return router::answer_at_once(
    x.head, x.client,
    {what.status, "application/json", body_of(what), std::move(fields)});
}

/// Returns an error if another page could have sent the request.
error check_form(const port_request& x) {
  return x.head.method == "POST" && is_deliberate(x.head)
           ? error{}
           : fail(
             ec::invalid_argument,
             "send it with POST and the field 'X-Troupe: YOUR_NAME'");
}

std::pair<std::string, std::string>
cookie(const port_request& x, const std::string& value, std::chrono::seconds life) {
  return {
    "Set-Cookie", std::string{router::login_cookie} + "=" + value + "; Path=/; Max-Age="
                    + std::to_string(life.count()) + "; HttpOnly; SameSite=Strict"
                    + (x.client.is_encrypted() ? "; Secure" : "")};
}

} // namespace

bool is_private(const router::http_client& x) {
  return x.is_encrypted() || cluster::is_loopback(x.address());
}

std::unique_ptr<router::http_exchange>
log_in(const parts::environment& in, const port_request& x) {
  if (const auto why = check_form(x))
    return answer(x, answer_of(why));
  const auto gate = in.locator->get<std::shared_ptr<cluster::client_gate>>();
  if (!gate)
    return answer(
      x, answer_of(fail(ec::not_found, "the nodes use no key, so there is no login")));
  const auto done = gate->log_in(
    bearer_in(x.head), is_private(x.client), "a browser",
    std::chrono::duration_cast<std::chrono::seconds>(
      in.config_of<http_port_config>().login_life));
  if (!done)
    return answer(x, answer_of(done.error(), 401));
  in.context.log.info("login", "who", done->who.name, "from", x.client.address());
  return answer(
    x,
    {200, parts::json_object(
            {{"name", done->who.name}, {"role", cluster::to_string(done->who.role)}})},
    {cookie(x, done->key, done->life)});
}

std::unique_ptr<router::http_exchange> log_out(const port_request& x) {
  if (const auto why = check_form(x))
    return answer(x, answer_of(why));
  return answer(x, {200, "{}"}, {cookie(x, "", std::chrono::seconds{0})});
}

} // namespace troupe::monitor
