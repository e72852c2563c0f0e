/// Parses (`read_value`) and prints (`print_value`) the values of a node's settings.
///
/// The text is the same in troupe.toml (quoted where TOML needs it), environment variables and
/// flags: `250 ms`, `4 MiB`; lists are separated by commas. Printed values can be parsed again.
///
/// On failure, `read_value` leaves `result` unchanged and returns ec::invalid_config or
/// ec::invalid_argument, quoting the text and the expected form. To support another type, declare
/// `read_value`, and `print_value` or `to_string`, beside that type.
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/error.hpp"
#include "actors/base/ids.hpp"
#include "actors/base/text.hpp"

#include <chrono>
#include <concepts>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe {

[[nodiscard]] error read_value(std::string_view text, std::string& result);
[[nodiscard]] error read_value(std::string_view text, node_name& result);
[[nodiscard]] error read_value(std::string_view text, bool& result);
[[nodiscard]] error read_value(std::string_view text, double& result);
[[nodiscard]] error read_value(std::string_view text, std::chrono::milliseconds& result);
[[nodiscard]] error read_value(std::string_view text, byte_size& result);

/// Parses a whole number from 0 to `max`.
[[nodiscard]] expected<std::uint64_t>
read_number(std::string_view text, std::uint64_t max);

template <std::unsigned_integral T>
[[nodiscard]] error read_value(std::string_view text, T& result) {
  auto number = read_number(text, std::numeric_limits<T>::max());
  if (!number)
    return number.error();
  result = static_cast<T>(*number);
  return {};
}

/// Returns the error "'<text>' is not one of <names>".
[[nodiscard]] error not_one_of(std::string_view text, const std::string& names);

/// For enumerations: reads the one of `choices` whose `to_string` is `text`.
template <class T>
[[nodiscard]] error
read_choice(std::string_view text, T& result, const std::vector<T>& choices) {
  auto names = std::string{};
  for (const auto x : choices) {
    const auto name = std::string{to_string(x)};
    if (name == text) {
      result = x;
      return {};
    }
    names += (names.empty() ? "" : " ") + name;
  }
  return not_one_of(text, names);
}

/// Returns the error "'<text>' has an empty element", for a malformed list.
[[nodiscard]] error empty_element(std::string_view text);

/// Parses a comma-separated list.
template <class T>
[[nodiscard]] error read_value(std::string_view text, std::vector<T>& result) {
  auto items = std::vector<T>{};
  for (auto rest = text, more = std::string_view{}; !rest.empty(); rest = more) {
    const auto comma = rest.find(',');
    const auto item = trimmed(rest.substr(0, comma));
    more = comma == std::string_view::npos ? std::string_view{} : rest.substr(comma + 1);
    if (item.empty() || (comma != std::string_view::npos && more.empty()))
      return empty_element(text);
    if (auto failure = read_value(item, items.emplace_back()))
      return failure;
  }
  result = std::move(items);
  return {};
}

[[nodiscard]] std::string print_value(const std::string& x);
[[nodiscard]] std::string print_value(const node_name& x);
[[nodiscard]] std::string print_value(bool x);
[[nodiscard]] std::string print_value(double x);
[[nodiscard]] std::string print_value(std::chrono::milliseconds x);
[[nodiscard]] std::string print_value(byte_size x);

[[nodiscard]] std::string print_value(std::unsigned_integral auto x) {
  return std::to_string(x);
}

template <class T>
  requires std::is_enum_v<T>
[[nodiscard]] std::string print_value(T x) { return std::string{to_string(x)}; }

template <class T>
[[nodiscard]] std::string print_value(const std::vector<T>& xs) {
  auto result = std::string{};
  for (const auto& x : xs)
    result += (result.empty() ? "" : ",") + print_value(x);
  return result;
}

} // namespace troupe
