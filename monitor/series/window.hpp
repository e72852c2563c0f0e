/// The time that a question about metrics covers.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/time.hpp"
#include "monitor/series/rows.hpp"
#include "monitor/series/series_config.hpp"

#include <cstdint>
#include <string_view>

namespace troupe::monitor {

struct series_window {
  series_step step{};
  std::uint32_t first = 0; ///< The number of the first minute or hour.
  std::uint32_t count = 0;
  std::uint32_t seconds = 0;

  friend bool operator==(const series_window&, const series_window&) = default;
};

/// Returns the last complete `minutes` or `hours`; without both, the last 60 minutes. Fails
/// with ec::invalid_argument if they are not stored any more, or if both are given.
/// @param running Whether the running hour is one of the hours.
[[nodiscard]] expected<series_window> window_of(
  const series_config& config, wall_point now, std::uint32_t minutes, std::uint32_t hours,
  bool running);

/// Returns whether `side` is that of the provider. Empty is the caller's. Fails with
/// ec::invalid_argument.
[[nodiscard]] expected<bool> is_provider(std::string_view side);

} // namespace troupe::monitor
