#include "actors/base/text_gate.hpp"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

namespace troupe {

namespace {

error check_text_size(std::string_view text, const text_limits& most) {
  if (text.size() <= most.bytes_max)
    return {};
  return fail(
    ec::invalid_argument,
    fmt::format(
      "the text has {} bytes, at most {} are allowed", text.size(), most.bytes_max));
}

error nested_too_deeply(std::string_view what, const text_limits& most) {
  return fail(
    ec::invalid_argument,
    fmt::format("{} nested more than {} deep", what, most.depth_max));
}

/// Returns the place of the next `quote` behind `at`, or the end.
std::size_t
next_quote(std::string_view text, std::size_t at, char quote, bool has_escapes) {
  for (++at; at < text.size() && text[at] != quote; ++at)
    if (has_escapes && text[at] == '\\')
      ++at;
  return std::min(at, text.size());
}

/// Returns the last place of the string that begins at `at`.
std::size_t end_of_toml_string(std::string_view text, std::size_t at) {
  const auto quote = text[at];
  // Up to two quotes of the content may stand before the closing three.
  const auto quotes_at = [&](std::size_t place) {
    const auto rest = text.substr(place, 5);
    return std::min(rest.find_first_not_of(quote), rest.size());
  };
  if (quotes_at(at) < 3)
    return next_quote(text, at, quote, quote == '"');
  at += 2;
  do
    at = next_quote(text, at, quote, quote == '"');
  while (at < text.size() && quotes_at(at) < 3);
  return at + quotes_at(at) - 1;
}

} // namespace

error check_json(std::string_view text, const text_limits& most) {
  if (auto why = check_text_size(text, most))
    return why;
  auto depth = std::size_t{0};
  auto values = std::size_t{0};
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto x = text[i];
    const auto opens = x == '[' || x == '{';
    if (x == '"' || x == '\'') // Protobuf takes both.
      i = next_quote(text, i, x, true);
    else if ((x == ']' || x == '}') && depth > 0)
      --depth;
    else if (opens && ++depth > most.depth_max)
      return nested_too_deeply("the JSON is", most);
    else if ((opens || x == ',') && ++values > most.values_max)
      return fail(
        ec::invalid_argument,
        fmt::format("the JSON has more than {} values", most.values_max));
  }
  return {};
}

// The levels of a table's header are not added to those of its keys, so the tree may be twice as
// deep as the limit.
error check_toml(std::string_view text, std::size_t& line, const text_limits& most) {
  line = 1;
  if (auto why = check_text_size(text, most))
    return why;
  auto open = std::vector<std::size_t>{0}; // The depth within each open bracket.
  auto depth = std::size_t{0};
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto x = text[i];
    if (x == '"' || x == '\'')
      i = end_of_toml_string(text, i);
    else if (x == '#')
      i = std::min(text.find('\n', i), text.size()) - 1;
    else if (x == '.')
      ++depth;
    else if (x == '[' || x == '{')
      open.push_back(++depth);
    else if ((x == ']' || x == '}') && open.size() > 1)
      open.pop_back();
    else if (x == ',' || x == '\n')
      depth = open.back();
    if (depth > most.depth_max) {
      line += static_cast<std::size_t>(std::ranges::count(text.substr(0, i), '\n'));
      return nested_too_deeply("keys or values are", most);
    }
  }
  return {};
}

std::string_view gated_json(std::string_view text) {
  return check_json(text) ? text.substr(0, 0) : text;
}

} // namespace troupe
