#include "monitor/http/port_io.hpp"

#include "actors/engine/asio_loop.hpp"
#include "actors/net/port_budget.hpp"
#include "cluster/keys/client_keys.hpp"
#include "monitor/http/api_answer.hpp"
#include "monitor/http/client_fields.hpp"
#include "monitor/http/event_streams_io.hpp"
#include "monitor/http/login_io.hpp"
#include "monitor/http/port_config.hpp"
#include "monitor/http/port_path_io.hpp"
#include "router/calls/service_http.hpp"
#include "router/http/client_certificates_io.hpp"
#include "router/http/handler_io.hpp"
#include "router/http/port_io.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace troupe::monitor {

namespace {

using actors::key_role;

bool permits(port_access access, key_role role) {
  switch (access) {
    case port_access::viewers:
      return role != key_role::app;
    case port_access::apps:
      return role != key_role::viewer;
    default:
      return true;
  }
}

/// The paths below /svc have a form of errors of their own.
router::http_response
refusal(const router::request_head& x, unsigned status, const error& why) {
  const auto body = x.path().starts_with(router::service_path)
                      ? router::response_to(why).body
                      : body_of(answer_of(why, status));
  auto fields = router::http_fields{};
  if (status == 401)
    fields.emplace_back("WWW-Authenticate", "Bearer");
  return {status, "application/json", body, std::move(fields)};
}

/// Finds out whose requests arrive, and what answers them.
class port_service final : public router::http_service {
public:
  port_service(const parts::environment& in, event_streams& events)
      : in_{in}, paths_{port_paths(in, events)} {}

  [[nodiscard]] std::unique_ptr<router::http_exchange>
  begin(const router::request_head& head, router::http_client& client) override {
    const auto path = head.path();
    const auto found = std::ranges::find_if(paths_, [&](const port_path& x) {
      return x.path.ends_with('/') ? path.starts_with(x.path) : path == x.path;
    });
    const auto refuse = [&](unsigned status, const error& why) {
      return router::answer_at_once(head, client, refusal(head, status, why));
    };
    if (found == paths_.end()) // OPTIONS *
      return refuse(404, fail(ec::not_found, "there is nothing here"));
    if (found->path != health_path)
      if (const auto why = check_origin(head))
        return refuse(403, why);
    auto who = actors::peer_proof{key_role::none, {}, std::string{client.address()}};
    const auto gate = in_.board->get<std::shared_ptr<cluster::client_gate>>();
    if (gate && found->access != port_access::everybody) {
      const auto key = key_in(head);
      if (key.empty())
        return refuse(
          401, fail(
                 ec::unauthorized,
                 "this needs a key; send it as 'Authorization: Bearer KEY', or log in"));
      const auto proof = gate->admit(key, is_private(client), "an HTTP client");
      if (!proof)
        return refuse(401, proof.error());
      if (!permits(found->access, proof->role))
        return refuse(
          403,
          fail(ec::unauthorized, "the key of " + proof->name + " does not permit this"));
      who.role = proof->role;
      who.name = proof->name;
      who.groups = proof->groups;
    }
    return found->answer({head, client, std::move(who)});
  }

private:
  /// Returns an error if the page of another site may have sent the request.
  [[nodiscard]] error check_origin(const router::request_head& x) const {
    const auto& config = in_.config_of<http_port_config>();
    const auto is_known = !cluster::is_loopback(config.listen.host) || x.host.empty()
                          || is_own_machine(x.host) || x.host == config.advertise.host
                          || x.host == to_string(config.advertise);
    if (!is_known)
      return fail(
        ec::unauthorized,
        "this port is for this machine only, and " + std::string{x.host}
          + " may be a name of another one; use 127.0.0.1 or localhost, or set "
            "http.advertise");
    if (router::is_foreign(x.find("origin"), x.host))
      return fail(
        ec::unauthorized,
        "the page " + std::string{x.find("origin")}
          + " may not send requests to this node; let its server do it");
    return {};
  }

  const parts::environment& in_;
  std::vector<port_path> paths_;
};

class http_port_of_node final : public parts::port {
public:
  explicit http_port_of_node(const parts::environment& in)
      : loop_{in.loops->of_node()}, events_{std::make_shared<event_streams>(in)},
        service_{in, *events_} {}

  ~http_port_of_node() override {
    port_.reset();
    loop_.run_and_settle([this] {
      events_->close();
      events_.reset();
    });
  }

  error open(const parts::environment& in) {
    const auto& config = in.config_of<http_port_config>();
    auto certificates = router::client_certificates(in);
    if (!certificates)
      return certificates.error();
    auto opened = router::http_port::open(
      config.listen, "http.listen",
      {.head = {.bytes_max = config.header_max.bytes},
       .connections_max = config.connections_max,
       .idle_max = config.client_deadline,
       .client_deadline = config.client_deadline},
      {&loop_, in.context.clock, in.context.log,
       actors::open_account(
         in.board->get<actors::port_budget*>(), actors::port_kind::http)},
      service_, {.certificates = std::move(*certificates)});
    if (!opened)
      return opened.error();
    port_ = std::move(*opened);
    return {};
  }

  void drain(duration within, std::function<void()> done) override {
    port_->drain(within, std::move(done));
    loop_.post([events = events_] { events->close(); });
  }

private:
  actors::event_loop& loop_;
  std::shared_ptr<event_streams> events_;
  port_service service_;
  std::unique_ptr<router::http_port> port_;
};

} // namespace

expected<std::unique_ptr<parts::port>> open_http_port(parts::environment& in) {
  auto result = std::make_unique<http_port_of_node>(in);
  if (auto why = result->open(in))
    return why;
  return {std::move(result)};
}

} // namespace troupe::monitor
