/// Splits texts and formats numbers.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace troupe {

/// Splits `text` at each separator. Keeps empty parts, so an empty text has one part.
[[nodiscard]] std::vector<std::string> split(std::string_view text, char separator);

/// Returns the length of the UTF-8 sequence at the start of `text`, or 0 if there is no
/// valid one. Rejects surrogates and overlong forms. Source: RFC 3629, section 4.
/// @pre `text` is not empty.
[[nodiscard]] std::size_t utf8_size(std::string_view text);

/// Formats `x` with this many digits after the point.
/// @pre `decimals` is at most 80.
[[nodiscard]] std::string fixed(double x, int decimals);

} // namespace troupe
