#include "router/redis/pubsub/place_in_line.hpp"

#include "router/redis/commands/blocking.hpp"
#include "router/redis/protocol/integer.hpp"

#include <initializer_list>

#include <fmt/format.h>

namespace troupe::router::redis {

std::string to_string(const place_in_line& x) {
  const auto mark = x.line == line_without_turns ? '*' : mark_of_turns;
  return fmt::format("{}{} {} {} {}", mark, x.waiter, x.client, x.key_count, x.line);
}

std::optional<place_in_line> parse_place_in_line(std::string_view text) {
  if (!text.starts_with(mark_of_turns) && !text.starts_with('*'))
    return std::nullopt;
  text.remove_prefix(1);
  auto result = place_in_line{};
  for (auto* field : {&result.waiter, &result.client, &result.key_count}) {
    const auto space = text.find(' ');
    const auto number = parse_integer(text.substr(0, space));
    if (space == std::string_view::npos || !number)
      return std::nullopt;
    *field = *number;
    text.remove_prefix(space + 1);
  }
  result.line = text;
  return result;
}

} // namespace troupe::router::redis
