#include "router/front/import/values.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/http/characters.hpp"

#include <algorithm>
#include <array>
#include <filesystem>
#include <span>

#include <fmt/format.h>

namespace troupe::router::front::nginx {

namespace {

constexpr auto name_begin = '\x01';
constexpr auto name_end = '\x02';
constexpr auto decimal_digits = std::string_view{"0123456789"};

struct value_unit {
  std::string_view name;
  std::uint64_t factor;
};

constexpr auto day_ms = std::uint64_t{86'400'000};

bool is_control(char x) { return static_cast<unsigned char>(x) < ' ' || x == '\x7f'; }

/// @pre the last unit has the factor 1.
std::string in_largest_unit(std::uint64_t x, std::span<const value_unit> units) {
  const auto unit
    = std::ranges::find_if(units, [&](const value_unit& y) { return x % y.factor == 0; });
  return fmt::format("\"{} {}\"", x / unit->factor, unit->name);
}

} // namespace

bool is_among(std::string_view word, std::string_view words) {
  while (!words.empty())
    if (take_item(words, ' ') == word)
      return true;
  return false;
}

bool consists_of(std::string_view text, std::string_view marks) {
  return !text.empty() && std::ranges::all_of(text, [&](char x) {
    return is_alnum(x) || has_element(marks, x);
  });
}

std::string printable(std::string_view text) {
  auto result = std::string{};
  while (!text.empty()) {
    const auto size = is_control(text[0]) ? 0 : utf8_size(text);
    result += size == 0 ? "?" : text.substr(0, size);
    text.remove_prefix(std::max<std::size_t>(size, 1));
  }
  return result;
}

std::string path_in(const std::string& folder, const std::string& path) {
  return (std::filesystem::path{folder} / path).lexically_normal().string();
}

std::optional<std::uint64_t> number_of(std::string_view text) {
  return parse_number<std::uint32_t>(text); // So that no unit lets it overflow.
}

std::optional<std::uint64_t> bytes_of(std::string_view text) {
  const auto unit
    = text.empty() ? text.npos : std::string_view{"kKmMgG"}.find(text.back());
  if (unit == text.npos)
    return number_of(text);
  const auto count = number_of(text.substr(0, text.size() - 1));
  return count ? std::optional{*count << (10 * (unit / 2 + 1))} : std::nullopt;
}

std::optional<std::uint64_t> milliseconds_of(std::string_view text) {
  constexpr auto units = std::to_array<value_unit>(
    {{"ms", 1},
     {"s", 1'000},
     {"m", 60'000},
     {"h", 3'600'000},
     {"d", day_ms},
     {"w", 7 * day_ms},
     {"M", 30 * day_ms},
     {"y", 365 * day_ms},
     {"", 1'000}});
  constexpr auto largest = 365 * day_ms * 1'000;
  auto result = std::uint64_t{0};
  do {
    const auto digits = text.substr(0, text.find_first_not_of(decimal_digits));
    text.remove_prefix(digits.size());
    const auto unit = *std::ranges::find_if(
      units, [&](const value_unit& x) { return text.starts_with(x.name); });
    const auto count = number_of(digits);
    if (!count || *count > (largest - result) / unit.factor)
      return std::nullopt;
    result += *count * unit.factor;
    text.remove_prefix(
      std::min(text.find_first_not_of(' ', unit.name.size()), text.size()));
  } while (!text.empty());
  return result;
}

std::string toml_text(std::string_view text) {
  if (
    text.find_first_of("\\\"") != text.npos && text.find('\'') == text.npos
    && std::ranges::none_of(text, is_control))
    return fmt::format("'{}'", text);
  auto result = std::string{"\""};
  for (const auto x : text)
    if (x == '"' || x == '\\')
      result.append({'\\', x});
    else if (x == '\n')
      result += "\\n";
    else if (is_control(x))
      result += fmt::format("\\u{:04x}", static_cast<int>(x));
    else
      result += x;
  return result + '"';
}

std::string toml_size(std::uint64_t bytes) {
  constexpr auto units = std::to_array<value_unit>(
    {{"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}, {"B", 1}});
  return bytes == 0 ? "\"0 B\"" : in_largest_unit(bytes, units);
}

std::string toml_time(std::uint64_t milliseconds) {
  constexpr auto units = std::to_array<value_unit>(
    {{"d", day_ms}, {"h", 3'600'000}, {"min", 60'000}, {"s", 1'000}, {"ms", 1}});
  return milliseconds == 0 ? "\"0 s\"" : in_largest_unit(milliseconds, units);
}

std::string toml_texts(const std::vector<std::string>& texts) {
  auto result = std::string{};
  for (const auto& x : texts)
    result += (result.empty() ? "" : ", ") + toml_text(x);
  return "[" + result + "]";
}

std::string toml_table(const toml_entries& entries) {
  auto result = std::string{};
  for (const auto& [name, value] : entries)
    result += fmt::format(
      "{}{} = {}", result.empty() ? "" : ", ",
      consists_of(name, "_-") ? name : toml_text(name), value);
  return "{" + result + "}";
}

std::string placeholder(std::string_view name) {
  return fmt::format("{}{}{}", name_begin, name, name_end);
}

std::string constant_start(std::string_view pattern) {
  return std::string{pattern.substr(0, pattern.find(name_begin))};
}

std::string constant_end(std::string_view pattern) {
  return std::string{pattern.substr(pattern.rfind(name_end) + 1)};
}

std::string first_placeholder(std::string_view pattern) {
  pattern.remove_prefix(constant_start(pattern).size());
  return std::string{pattern.substr(0, pattern.find(name_end) + 1)};
}

bool is_constant(std::string_view pattern) {
  return pattern.find(name_begin) == std::string_view::npos;
}

std::string template_of(std::string_view pattern) {
  const auto text
    = replace_all(std::string{pattern}, marked_query, placeholder("?query"));
  auto result = std::string{};
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto end = text[i] == '{' ? text.find('}', i) : std::string::npos;
    const auto name = end != std::string::npos ? text.substr(i + 1, end - i - 1) : "";
    if (name == "?query" || consists_of(name, "!#$%&'*+-.^_`|~"))
      result += '{';
    result += text[i] == name_begin ? '{' : text[i] == name_end ? '}' : text[i];
  }
  return result;
}

} // namespace troupe::router::front::nginx
