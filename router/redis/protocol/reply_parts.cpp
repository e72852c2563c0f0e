#include "router/redis/protocol/reply_parts.hpp"

#include "router/redis/protocol/integer.hpp"

namespace troupe::router::redis {

std::size_t size_of_first_reply(std::string_view bytes) {
  auto at = std::size_t{0};
  for (auto missing = std::size_t{1}; missing > 0; --missing) {
    const auto end = bytes.find("\r\n", at);
    if (end == std::string_view::npos || end == at)
      return 0;
    const auto type = bytes[at];
    const auto line = bytes.substr(at + 1, end - at - 1);
    at = end + 2;
    if (std::string_view{"$=!*~>%"}.find(type) == std::string_view::npos)
      continue;
    const auto number = parse_integer(line);
    if (number == -1)
      continue;
    if (!number || static_cast<std::size_t>(*number) > bytes.size() - at)
      return 0;
    const auto count = static_cast<std::size_t>(*number);
    if (type == '$' || type == '=' || type == '!')
      at += count + 2;
    else
      missing += type == '%' ? 2 * count : count;
  }
  return at <= bytes.size() ? at : 0;
}

std::optional<std::vector<std::string_view>> elements_of_reply(std::string_view reply) {
  if (
    !reply.starts_with('*') || reply.starts_with("*-")
    || size_of_first_reply(reply) != reply.size())
    return std::nullopt;
  auto result = std::vector<std::string_view>{};
  for (reply.remove_prefix(reply.find('\n') + 1); !reply.empty();) {
    result.push_back(reply.substr(0, size_of_first_reply(reply)));
    reply.remove_prefix(result.back().size());
  }
  return result;
}

} // namespace troupe::router::redis
