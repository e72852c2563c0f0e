#include "router/zookeeper/port/reports_actor.hpp"

#include <array>

#include <fmt/format.h>

namespace troupe::zookeeper {

namespace {

constexpr auto alert_time = std::chrono::minutes{10};
constexpr auto outage_time = std::chrono::seconds{15};

} // namespace

port_reports::port_reports(
  const actors::actor_context& context, std::shared_ptr<parts::alerts> alerts,
  std::string node)
    : context_{context}, alerts_{std::move(alerts)}, node_{std::move(node)},
      served_at_{context.clock->now()} {}

void port_reports::complain(
  complaint kind, std::string_view what, const std::string& client) {
  constexpr auto reasons = std::array{"unimplemented", "full",   "malformed",
                                      "future_zxid",   "no_key", "no_right"};
  const auto* reason = reasons.at(static_cast<std::size_t>(kind));
  context_.metrics
    ->make_counter(
      "troupe_zookeeper_refusals_total", "Refused requests of ZooKeeper's clients.",
      {{"reason", reason}})
    .add();
  if (lines_.take(context_.clock->now()))
    context_.log.warn(
      "a ZooKeeper request is refused", "client", client, "reason", reason, "what", what);
  if (kind == complaint::unimplemented)
    raise(
      {"zookeeper_unimplemented", std::string{what},
       fmt::format(
         "the client {} uses the ZooKeeper operation '{}', which troupe lacks; change the "
         "client, or leave it on ZooKeeper",
         client, what)});
  else if (kind == complaint::full)
    raise(
      {"zookeeper_full", std::string{what},
       fmt::format(
         "the ZooKeeper port has refused the client {}; raise {}", client, what)});
  else if (kind == complaint::no_key)
    raise(
      {"zookeeper_unauthorized", std::string{what},
       fmt::format(
         "the ZooKeeper client {} has sent {}; give it a key as its password, in Dubbo with "
         "dubbo.registry.username and dubbo.registry.password",
         client, what)});
}

void port_reports::raise(parts::alert x) {
  if (raised_at_.insert_or_assign({x.condition, x.subject}, context_.clock->now()).second)
    alerts_->raise(std::move(x));
}

void port_reports::show(const server_figures& x) {
  const auto now = context_.clock->now();
  std::erase_if(raised_at_, [&](const auto& each) {
    const auto is_over = now - each.second > alert_time;
    if (is_over)
      alerts_->end(each.first.first, each.first.second);
    return is_over;
  });
  const auto set = [&](const char* name, const char* help, std::size_t value) {
    context_.metrics->make_gauge(name, help).set(static_cast<double>(value));
  };
  auto& requests = context_.metrics->make_counter(
    "troupe_zookeeper_requests_total", "Requests of ZooKeeper's clients.");
  requests.add(x.request_count - requests.value());
  set(
    "troupe_zookeeper_connections", "Connections of ZooKeeper's clients.",
    x.connection_count);
  set("troupe_zookeeper_watches", "Paths that these connections watch.", x.watch_count);
  set(
    "troupe_zookeeper_serving", "1 while the ZooKeeper port has the tree.",
    x.tree != nullptr ? 1 : 0);
  if (x.tree != nullptr) {
    set(
      "troupe_zookeeper_sessions", "ZooKeeper sessions of the cluster.",
      x.tree->sessions().size());
    set("troupe_zookeeper_znodes", "Znodes of the cluster.", x.tree->znodes().size());
    set(
      "troupe_zookeeper_tree_bytes", "What counts towards zookeeper.tree_bytes_max.",
      x.tree->bytes());
    served_at_ = now;
    alerts_->end("zookeeper_unavailable", node_);
  } else if (now - served_at_ > outage_time) {
    alerts_->raise(
      {"zookeeper_unavailable", node_,
       "the ZooKeeper port of " + node_
         + " serves nobody; the shard of slot 2181 needs a master that accepts writes, "
           "and whose version has this port",
       true});
  }
}

} // namespace troupe::zookeeper
