/// The figures that people and programs ask for by name, such as `calls` and `p99`.
#pragma once

#include "actors/base/error.hpp"
#include "monitor/series/figures.hpp"

#include <optional>
#include <string_view>
#include <vector>

namespace troupe::monitor {

enum class series_scope : std::uint8_t { calls, node, shard };

struct series_definition {
  enum class kind : std::uint8_t {
    sum,
    count,    ///< The number of values in a distribution.
    quantile, ///< `factor` says which.
    busy,     ///< Nanoseconds of work per nanosecond.
    level,    ///< The average of a value that was multiplied with the time.
  };

  std::string_view name;
  std::string_view unit;
  series_scope scope{};
  measure what{}; ///< For calls, the caller's measure; see `of_provider`.
  kind how{};
  double factor = 1;
  std::string_view code{}; ///< Counts only this error code or status. Empty: all.
};

[[nodiscard]] const std::vector<series_definition>& series_definitions();

/// Fails with ec::invalid_argument, whose text lists the names.
[[nodiscard]] expected<series_definition> find_series(std::string_view name);

/// Returns the same measure on the side of the provider.
/// @pre `x` is one of a caller.
[[nodiscard]] measure of_provider(measure x);

/// Returns the value for the time that `x` covers; none for the percentile of nothing.
/// @param what `series_definition::what`, or the same of the provider.
[[nodiscard]] std::optional<double> value_in(
  const series_row& x, const series_definition& of, measure what, double step_seconds);

} // namespace troupe::monitor
