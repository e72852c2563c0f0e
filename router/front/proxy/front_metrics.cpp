#include "router/front/proxy/front_metrics.hpp"

#include <cstddef>

namespace troupe::router::front {

namespace {

metric_labels labels_of(const std::string& group, const server_config& server) {
  return {{"group", group}, {"server", server.name()}};
}

} // namespace

metrics::metrics(metrics_registry& registry)
    : retries{registry.make_counter(
      "troupe_router_front_retries_total",
      "Attempts after the first one to have a request answered.")},
      dropped_lines{registry.make_counter(
        "troupe_router_front_dropped_lines_total",
        "Batches of the access log that the disk was too slow for.")} {
  for (std::size_t i = 0; i < responses.size(); ++i)
    responses[i] = &registry.make_counter(
      "troupe_router_front_responses_total", "Responses to clients.",
      {{"status", std::to_string(i + 1) + "xx"}});
}

server_metrics::server_metrics(
  metrics_registry& registry, const std::string& group, const server_config& server)
    : name{server.name()}, seconds{registry.own_histogram(
                             "troupe_router_front_server_seconds",
                             "Time of the requests that a server has answered.",
                             labels_of(group, server))},
      failures{registry.own_counter(
        "troupe_router_front_server_failures_total",
        "Requests that a server did not answer.", labels_of(group, server))},
      up{registry.own_gauge(
        "troupe_router_front_server_up",
        "0 while a server is avoided because it is down, otherwise 1.",
        labels_of(group, server))} {}

histogram& request_seconds(metrics_registry& registry, const front::route& route) {
  return registry.make_histogram(
    "troupe_router_front_request_seconds",
    "Time from the head of a request to the end of its response.",
    {{"host", route.host.empty() ? "*" : route.host}, {"location", route.location}});
}

} // namespace troupe::router::front
