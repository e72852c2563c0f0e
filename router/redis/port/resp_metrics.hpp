/// Metrics of the RESP port.
#pragma once

#include "actors/base/metrics.hpp"
#include "router/data/calls.hpp"

#include <array>
#include <cstddef>

namespace troupe::router {

struct resp_metrics {
  explicit resp_metrics(metrics_registry& registry);

  /// @pre `x` is not `done`.
  [[nodiscard]] counter& failures_of(data_status x) const {
    return *failures[static_cast<std::size_t>(x)];
  }

  gauge& connections;
  counter& accepted;
  counter& refused;    ///< Beyond `clients_max`.
  counter& overflows;  ///< Clients that do not read their replies.
  counter& unfinished; ///< Clients that do not finish a command in time.
  counter& received_bytes;
  counter& sent_bytes;
  counter& commands;
  counter& rejected; ///< Protocol errors, unknown and malformed commands.
  counter& redirects;
  std::array<counter*, static_cast<std::size_t>(data_status::disk_full) + 1> failures{};
  histogram& read_latency;
  histogram& write_latency;
};

} // namespace troupe::router
