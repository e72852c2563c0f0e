/// The metrics of a node for one minute or hour, as the time series store them.
///
/// All figures are sums. So the figures of several minutes, nodes and incarnations are added
/// to each other, and a percentile of the result is that of all their values. Percentiles are
/// never averaged.
#pragma once

#include "actors/base/metrics.hpp"

#include <compare>
#include <cstdint>
#include <map>
#include <string>

namespace troupe::monitor {

/// What a figure measures. The numbers are stored on disk: never reuse one.
enum class measure : std::uint8_t {
  /// The latency of calls. Subject: the method, or the service in the row of the node.
  caller_time = 1,
  caller_failures = 2,
  caller_refusals = 3,
  caller_errors = 4, ///< Failures and refusals, by error code.
  provider_time = 5,
  provider_failures = 6,
  provider_refusals = 7,
  provider_errors = 8,
  cpu = 9,        ///< Nanoseconds of computing time.
  memory = 10,    ///< Bytes times milliseconds.
  disk_sync = 11, ///< The time of a sync of the logs.
  writes = 12,    ///< Subject: the shard.
  reads = 13,
  write_time = 14,
  lag = 15, ///< Records times milliseconds.
  redis_time = 16,
  redis_connections = 17, ///< Connections times milliseconds.
  http_time = 18,
  http_responses = 19, ///< Code: "2xx", "5xx".
};

struct figure_key {
  measure what{};
  std::string subject{};
  std::string code{}; ///< The code of an error, or an HTTP status.

  friend auto operator<=>(const figure_key&, const figure_key&) = default;
};

/// A number of events, or a distribution.
struct figure {
  std::uint64_t sum = 0; ///< The number of events, or the sum of the values.
  /// For a distribution: the number of values in each non-empty bucket of `histogram_layout`.
  std::map<std::uint32_t, std::uint64_t> buckets{};

  void add(const figure& x);

  /// Returns the number of values in a distribution.
  [[nodiscard]] std::uint64_t count() const;

  /// As `histogram_snapshot::quantile`.
  /// @pre 0 <= q <= 1.
  [[nodiscard]] std::uint64_t quantile(double q) const;

  friend bool operator==(const figure&, const figure&) = default;
};

/// @pre `x` has counted something.
[[nodiscard]] figure figure_of(const histogram_snapshot& x);

using figures = std::map<figure_key, figure>;

/// The figures of a node in one minute or hour: of the node, or of one service.
struct series_row {
  std::uint64_t covered_ms = 0; ///< How much of the time the node was running.
  figures all{};

  void add(const series_row& x);

  friend bool operator==(const series_row&, const series_row&) = default;
};

} // namespace troupe::monitor
