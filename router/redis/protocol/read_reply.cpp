#include "router/redis/protocol/read_reply.hpp"

#include "actors/base/text.hpp"

#include <charconv>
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

} // namespace troupe::router::redis
