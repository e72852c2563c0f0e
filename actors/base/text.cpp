#include "actors/base/text.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <cstdio>
#include <type_traits>

#include <absl/strings/str_replace.h>

namespace troupe {

namespace {

char lower(char x) { return x >= 'A' && x <= 'Z' ? static_cast<char>(x - 'A' + 'a') : x; }
char upper(char x) { return x >= 'a' && x <= 'z' ? static_cast<char>(x - 'a' + 'A') : x; }

} // namespace

int compare_ignoring_case(std::string_view any_case, std::string_view lower_case) {
  auto length = std::min(any_case.size(), lower_case.size());
  for (std::size_t i = 0; i < length; ++i) {
    if (auto x = lower(any_case[i]); x != lower_case[i])
      return x < lower_case[i] ? -1 : 1;
  }
  if (any_case.size() == lower_case.size())
    return 0;
  return any_case.size() < lower_case.size() ? -1 : 1;
}

std::string upper_case(std::string_view text) {
  auto result = std::string{text};
  std::ranges::transform(result, result.begin(), upper);
  return result;
}

std::string lower_case(std::string_view text) {
  auto result = std::string{text};
  std::ranges::transform(result, result.begin(), lower);
  return result;
}

std::string_view trimmed(std::string_view text, std::string_view characters) {
  const auto from = text.find_first_not_of(characters);
  if (from == std::string_view::npos)
    return {};
  return text.substr(from, text.find_last_not_of(characters) - from + 1);
}

// Debian's Abseil has a string_view of its own.
std::string
replace_all(std::string_view text, std::string_view from, std::string_view to) {
  const auto view = [](std::string_view x) {
    return absl::string_view{x.data(), x.size()};
  };
  return absl::StrReplaceAll(view(text), {{view(from), view(to)}});
}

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

std::vector<std::string_view>
split_words(std::string_view text, std::string_view separators) {
  auto result = std::vector<std::string_view>{};
  for (auto from = text.find_first_not_of(separators); from != std::string_view::npos;) {
    const auto end = text.find_first_of(separators, from);
    result.push_back(text.substr(from, end - from));
    from = text.find_first_not_of(separators, end);
  }
  return result;
}

template <class T>
std::optional<T> take_number(std::string_view& text, [[maybe_unused]] int base) {
  auto result = T{};
  auto parsed = std::from_chars_result{};
  if constexpr (std::is_integral_v<T>)
    parsed = std::from_chars(text.data(), text.data() + text.size(), result, base);
  else
    parsed = std::from_chars(text.data(), text.data() + text.size(), result);
  if (parsed.ec != std::errc{})
    return std::nullopt;
  text.remove_prefix(parsed.ptr - text.data());
  return result;
}

template std::optional<std::int8_t> take_number(std::string_view&, int);
template std::optional<std::int16_t> take_number(std::string_view&, int);
template std::optional<std::int32_t> take_number(std::string_view&, int);
template std::optional<std::int64_t> take_number(std::string_view&, int);
template std::optional<std::uint8_t> take_number(std::string_view&, int);
template std::optional<std::uint16_t> take_number(std::string_view&, int);
template std::optional<std::uint32_t> take_number(std::string_view&, int);
template std::optional<std::uint64_t> take_number(std::string_view&, int);
template std::optional<float> take_number(std::string_view&, int);
template std::optional<double> take_number(std::string_view&, int);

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
