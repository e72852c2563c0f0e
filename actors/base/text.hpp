/// Splits texts and formats numbers.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace troupe {

/// Splits `text` at each separator. Keeps empty parts, so an empty text has one part.
[[nodiscard]] std::vector<std::string> split(std::string_view text, char separator);

/// Formats `x` with this many digits after the point.
/// @pre `decimals` is at most 80.
[[nodiscard]] std::string fixed(double x, int decimals);

} // namespace troupe
