/// Metrics of the load balancer.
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
  counter& retries;
  counter& dropped_lines;
};

/// Servers come and go. So these metrics end with the last group that has the server.
struct server_metrics {
  server_metrics(
    metrics_registry& registry, const std::string& group, const server_config& server);

  std::string name;
  std::shared_ptr<histogram> seconds;
  std::shared_ptr<counter> failures;
  std::shared_ptr<gauge> up;
};

/// The time of all requests of a route.
[[nodiscard]] histogram&
request_seconds(metrics_registry& registry, const front::route& route);

} // namespace troupe::router::front
