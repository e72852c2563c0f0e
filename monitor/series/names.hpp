/// Defines the time series that users query by name, such as `calls` and `p99`, and computes their
/// values from the stored metrics.
#pragma once

#include "actors/base/error.hpp"
#include "monitor/series/figures.hpp"

#include <optional>
#include <string_view>
#include <vector>

namespace troupe::monitor {

enum class series_scope : std::uint8_t { calls, node, shard }; ///< What is measured.

struct series_definition {
  enum class kind : std::uint8_t {
    sum,
    count,    ///< The number of values in a distribution.
    quantile, ///< `factor` is the quantile, such as 0.99.
    busy,     ///< Nanoseconds of work per nanosecond.
    level,    ///< A gauge: its average over time, multiplied by `factor`.
  };

  std::string_view name;
  std::string_view unit;
  series_scope scope{};
  measure what{}; ///< The stored metric. For calls, that of the client side.
  kind how{};     ///< How to compute the value from the metric.
  double factor = 1;
  std::string_view code{}; ///< Counts only this error code or status. Empty: all.
};

[[nodiscard]] const std::vector<series_definition>& series_definitions();

/// Looks up a series. Fails with ec::invalid_argument, whose text lists the valid names.
[[nodiscard]] expected<series_definition> find_series(std::string_view name);

/// Maps `x`, which must be a `caller_*` measure, to its server-side (`provider_*`) counterpart.
[[nodiscard]] measure of_provider(measure x);

/// Computes series `of` from `x`, the metrics of an interval of `step_seconds`. None for a quantile
/// or level without data. `what` is `of.what`, or `of_provider(of.what)` for the server side.
[[nodiscard]] std::optional<double> value_in(
  const series_row& x, const series_definition& of, measure what, double step_seconds);

} // namespace troupe::monitor
