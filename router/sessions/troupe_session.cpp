#include "router/sessions/troupe_session.hpp"

#include <charconv>

namespace troupe::router::troupe_session {

std::optional<times> parse_times(const std::optional<std::string>& text) {
  if (!text)
    return std::nullopt;
  auto result = times{};
  const auto* end = text->data() + text->size();
  const auto created = std::from_chars(text->data(), end, result.created_ms);
  if (created.ec != std::errc{} || created.ptr == end || *created.ptr != ' ')
    return std::nullopt;
  const auto idle = std::from_chars(created.ptr + 1, end, result.idle_s);
  return idle.ec == std::errc{} && idle.ptr == end ? std::optional{result} : std::nullopt;
}

std::string to_text(const times& x) {
  return std::to_string(x.created_ms) + " " + std::to_string(x.idle_s);
}

} // namespace troupe::router::troupe_session
