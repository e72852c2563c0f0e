/// The HTTP load balancer's metrics: totals, per backend server, and per route.
#pragma once

#include "actors/base/metrics.hpp"
#include "router/front/routes/rules.hpp"

#include <array>
#include <memory>
#include <string>

namespace troupe::router::front {

struct metrics {
  explicit metrics(metrics_registry& registry);

  std::array<counter*, 5> responses{}; ///< 1xx to 5xx.
  counter& retries;                    ///< Attempts at backends after a request's first.
  counter& dropped_lines;              ///< Batches of the access log lost to a slow disk.
};

/// The metrics of one backend server. They are removed with the last group (pool) that has it.
struct server_metrics {
  server_metrics(
    metrics_registry& registry, const std::string& group, const server_config& server);

  std::string name;
  std::shared_ptr<histogram> seconds; ///< The durations of answered requests.
  std::shared_ptr<counter> failures;  ///< Requests that it did not answer.
  std::shared_ptr<gauge> up;          ///< 0 while it is down, otherwise 1.
};

/// Returns the histogram of a route's request durations, from the headers to the response's end.
[[nodiscard]] histogram&
request_seconds(metrics_registry& registry, const front::route& route);

} // namespace troupe::router::front
