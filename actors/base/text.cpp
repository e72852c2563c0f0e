#include "actors/base/text.hpp"

#include <array>
#include <cstdio>

namespace troupe {

std::vector<std::string> split(std::string_view text, char separator) {
  auto result = std::vector<std::string>{};
  while (true) {
    const auto end = text.find(separator);
    result.emplace_back(text.substr(0, end));
    if (end == std::string_view::npos)
      return result;
    text.remove_prefix(end + 1);
  }
}

std::size_t utf8_size(std::string_view text) {
  const auto byte = [text](std::size_t i) {
    return i < text.size() ? static_cast<unsigned char>(text[i]) : 0U;
  };
  const auto tail = [&](std::size_t i) { return (byte(i) & 0xc0U) == 0x80U; };
  const auto first = byte(0);
  const auto second = byte(1);
  if (first < 0x80)
    return 1;
  if (first >= 0xc2 && first <= 0xdf)
    return tail(1) ? 2 : 0;
  if (first >= 0xe0 && first <= 0xef) {
    const auto forbidden
      = (first == 0xe0 && second < 0xa0) || (first == 0xed && second > 0x9f);
    return tail(1) && tail(2) && !forbidden ? 3 : 0;
  }
  if (first >= 0xf0 && first <= 0xf4) {
    const auto forbidden
      = (first == 0xf0 && second < 0x90) || (first == 0xf4 && second > 0x8f);
    return tail(1) && tail(2) && tail(3) && !forbidden ? 4 : 0;
  }
  return 0;
}

std::string fixed(double x, int decimals) {
  auto buffer = std::array<char, 400>{}; // The largest double has 309 digits.
  const auto size = std::snprintf(buffer.data(), buffer.size(), "%.*f", decimals, x);
  return {buffer.data(), static_cast<std::size_t>(size)};
}

} // namespace troupe
