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

std::string fixed(double x, int decimals) {
  auto buffer = std::array<char, 400>{}; // The largest double has 309 digits.
  const auto size = std::snprintf(buffer.data(), buffer.size(), "%.*f", decimals, x);
  return {buffer.data(), static_cast<std::size_t>(size)};
}

} // namespace troupe
