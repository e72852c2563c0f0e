/// Metrics of the SQL port.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/metrics.hpp"

#include <string>

namespace troupe::sql {

struct server_metrics {
  server_metrics(metrics_registry& registry, const actors::address& server);

  std::string name;
  histogram& read_seconds;
  histogram& write_seconds;
  counter& failures;
  gauge& lag_seconds;
  gauge& serves;
};

/// Counts the statements that the port itself has answered with an error.
[[nodiscard]] counter& make_sql_refusals(metrics_registry& registry);

struct client_metrics {
  explicit client_metrics(metrics_registry& registry);

  gauge& clients;
  counter& refused_logins;
};

} // namespace troupe::sql
