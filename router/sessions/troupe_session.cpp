#include "router/sessions/troupe_session.hpp"

#include "actors/base/text.hpp"

namespace troupe::router::troupe_session {

std::optional<times> parse_times(const std::optional<std::string>& text) {
  if (!text)
    return std::nullopt;
  auto rest = std::string_view{*text};
  const auto created = take_number<std::uint64_t>(rest);
  if (!created || !rest.starts_with(' '))
    return std::nullopt;
  const auto idle = parse_number<std::int64_t>(rest.substr(1));
  return idle ? std::optional{times{*created, *idle}} : std::nullopt;
}

std::string to_text(const times& x) {
  return std::to_string(x.created_ms) + " " + std::to_string(x.idle_s);
}

} // namespace troupe::router::troupe_session
