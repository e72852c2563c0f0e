#include "router/sql/port/sql_metrics.hpp"

namespace troupe::sql {

namespace {

metric_labels labels_of(const actors::address& server, const char* kind = nullptr) {
  auto result = metric_labels{{"server", to_string(server)}};
  if (kind != nullptr)
    result.emplace("kind", kind);
  return result;
}

histogram& statement_seconds(
  metrics_registry& registry, const actors::address& server, const char* kind) {
  return registry.make_histogram(
    "troupe_router_sql_statement_seconds",
    "Time from a statement to the end of its answer, for each server.",
    labels_of(server, kind));
}

} // namespace

server_metrics::server_metrics(metrics_registry& registry, const actors::address& server)
    : name{to_string(server)}, read_seconds{statement_seconds(registry, server, "read")},
      write_seconds{statement_seconds(registry, server, "write")},
      failures{registry.make_counter(
        "troupe_router_sql_server_failures_total",
        "Statements during which the connection to the server was lost.",
        labels_of(server))},
      lag_seconds{registry.make_gauge(
        "troupe_router_sql_lag_seconds", "How far a slave is behind its master.",
        labels_of(server))},
      serves{registry.make_gauge(
        "troupe_router_sql_server_serves",
        "1 for the master and for slaves that answer reads, otherwise 0.",
        labels_of(server))} {}

counter& make_sql_refusals(metrics_registry& registry) {
  return registry.make_counter(
    "troupe_router_sql_refusals_total",
    "Statements that the port has answered with an error of its own, as without a master.");
}

client_metrics::client_metrics(metrics_registry& registry)
    : clients{registry.make_gauge(
      "troupe_router_sql_clients", "Clients that are connected.")},
      refused_logins{registry.make_counter(
        "troupe_router_sql_refused_logins_total", "Logins that were refused.")} {}

} // namespace troupe::sql
