/// Formats and sorts values for people, in the output of commands. Scripts get plain JSON instead.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace troupe::parts {

/// Formats a number with at most three decimals: "1,234,567", "0.25".
[[nodiscard]] std::string readable_number(double x);

/// Formats a duration. Below a minute, three digits and a unit: "850 ns", "1.25 ms". From
/// a minute on, two units: "2 min 5 s", "3 d 4 h".
[[nodiscard]] std::string readable_seconds(double seconds);

/// Formats a size with three digits and a unit: "512 B", "4.00 KiB".
[[nodiscard]] std::string readable_bytes(double bytes);

/// Replaces control characters by "?", because they could manipulate the terminal. Use it
/// for all text that comes from other nodes.
[[nodiscard]] std::string printable(std::string_view text);

/// The number of terminal columns that UTF-8 `text` occupies. Counts code points, so it
/// is too small for characters of double width.
[[nodiscard]] std::size_t width_of(std::string_view text);

/// Compares names in natural order: numbers by value, so that n2 precedes n10.
[[nodiscard]] bool natural_less(std::string_view a, std::string_view b);

} // namespace troupe::parts
