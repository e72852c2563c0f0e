/// Limits how many log lines of one kind are written per time window. Use it for lines whose number
/// depends on peers or load, which would make an overload worse. Does no I/O. Not thread-safe.
#pragma once

#include "actors/base/time.hpp"

#include <cstdint>
#include <optional>

namespace troupe {

class line_limit {
public:
  /// Allows `line_count` lines per window. A window starts with the first line after the
  /// previous window has ended.
  line_limit(std::uint32_t line_count, duration window)
      : line_count_{line_count}, window_{window} {}

  /// Asks to write a line at `now`. Returns none if the line must be suppressed,
  /// otherwise the number of lines suppressed since the last one that was written.
  [[nodiscard]] std::optional<std::uint64_t> take(time_point now);

private:
  std::uint32_t line_count_;
  duration window_;
  std::optional<time_point> window_begin_;
  std::uint32_t taken_ = 0; // In the current window.
  std::uint64_t suppressed_ = 0;
};

} // namespace troupe
