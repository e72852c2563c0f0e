/// Reads numbers, and writes bytes in hex.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>

namespace troupe::sql {

/// None unless all of the text is a number in the range of the type.
template <class Number = std::uint64_t>
[[nodiscard]] std::optional<Number>
parse_sql_number(std::string_view text, auto... base) {
  auto result = Number{};
  const auto* end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, result, base...);
  return read.ec == std::errc{} && read.ptr == end ? std::optional{result} : std::nullopt;
}

[[nodiscard]] inline std::string hex_digits(std::string_view bytes) {
  constexpr auto digits = std::string_view{"0123456789abcdef"};
  auto result = std::string(2 * bytes.size(), '0');
  for (auto to = result.begin(); const auto x : bytes) {
    *to++ = digits[static_cast<unsigned char>(x) >> 4];
    *to++ = digits[static_cast<unsigned char>(x) & 15];
  }
  return result;
}

[[nodiscard]] inline std::optional<std::string> hex_bytes(std::string_view digits) {
  auto result = std::string{};
  for (auto size = 2 - digits.size() % 2; !digits.empty(); size = 2) {
    const auto byte = parse_sql_number(digits.substr(0, size), 16);
    if (!byte)
      return std::nullopt;
    result += static_cast<char>(*byte);
    digits.remove_prefix(size);
  }
  return result;
}

} // namespace troupe::sql
