/// Splits texts and formats numbers.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace troupe {

/// Returns the parts between the separators, also empty ones. There is at least one.
[[nodiscard]] std::vector<std::string> split(std::string_view text, char separator);

/// Formats `x` with this many digits after the point.
/// @pre `decimals` is at most 80.
[[nodiscard]] std::string fixed(double x, int decimals);

} // namespace troupe
