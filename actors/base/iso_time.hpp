/// Writes wall-clock times for people and for JSON.
#pragma once

#include "actors/base/time.hpp"

#include <string>

namespace troupe {

/// Formats `x` as ISO 8601 in UTC, with milliseconds: "2026-12-22T21:54:26.120Z".
[[nodiscard]] std::string iso_time(wall_point x);

} // namespace troupe
