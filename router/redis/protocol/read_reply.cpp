#include "router/redis/protocol/read_reply.hpp"

#include "actors/base/text.hpp"
#include "router/redis/protocol/integer.hpp"

#include <system_error>
#include <utility>

namespace troupe::router::redis {

namespace {

/// Removes the first line from `rest`. Returns none if there is no CR LF.
std::optional<std::string_view> take_line(std::string_view& rest) {
  auto end = rest.find("\r\n");
  if (end == std::string_view::npos || end == 0)
    return std::nullopt;
  auto result = rest.substr(0, end);
  rest.remove_prefix(end + 2);
  return result;
}

std::optional<resp_scalar> take_bulk(std::string_view& rest, std::int64_t size) {
  if (size == -1)
    return resp_scalar{};
  if (size < 0 || rest.size() < 2 || rest.size() - 2 < static_cast<std::size_t>(size))
    return std::nullopt;
  auto length = static_cast<std::size_t>(size);
  if (rest.substr(length, 2) != "\r\n")
    return std::nullopt;
  auto result = resp_scalar{std::string{rest.substr(0, length)}};
  rest.remove_prefix(length + 2);
  return result;
}

/// Parses the scalar whose first line is `line`; a bulk string goes on in `rest`.
std::optional<resp_scalar> take_scalar(std::string_view line, std::string_view& rest) {
  auto text = line.substr(1);
  if (line.front() == '+')
    return resp_scalar{std::string{text}};
  if (line.front() == '-')
    return resp_scalar{resp_error{std::string{text}}};
  auto number = parse_number<std::int64_t>(text);
  if (!number)
    return std::nullopt;
  if (line.front() == ':')
    return resp_scalar{*number};
  return line.front() == '$' ? take_bulk(rest, *number) : std::nullopt;
}

std::optional<resp_value> take_array(std::string_view& rest, std::int64_t size) {
  auto result = resp_array{};
  for (std::int64_t i = 0; i < size; ++i) {
    auto line = take_line(rest);
    auto element = line ? take_scalar(*line, rest) : std::nullopt;
    if (!element)
      return std::nullopt;
    result.push_back(std::move(*element));
  }
  return resp_value{std::move(result)};
}

} // namespace

std::optional<resp_value> read_reply(std::string_view bytes) {
  auto rest = bytes;
  auto line = take_line(rest);
  if (!line)
    return std::nullopt;
  auto result = std::optional<resp_value>{};
  if (line->front() == '*') {
    auto size = parse_number<std::int64_t>(line->substr(1));
    if (!size || *size < 0)
      return std::nullopt;
    result = take_array(rest, *size);
  } else if (auto scalar = take_scalar(*line, rest)) {
    result = std::move(*scalar);
  }
  return rest.empty() ? result : std::nullopt;
}

// -- splitting replies of RESP2 and RESP3, without copies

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
