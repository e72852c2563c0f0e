#include "router/redis/values/pattern.hpp"

#include <limits>
#include <optional>

namespace troupe::router::redis {

namespace {

/// Matches `x` with a set. `rest` begins behind its `[`, and then behind its `]`, which may
/// be missing.
bool matches_set(std::string_view& rest, char x) {
  const auto excludes = rest.starts_with('^');
  if (excludes)
    rest.remove_prefix(1);
  auto found = false;
  while (!rest.empty() && rest[0] != ']') {
    if (rest[0] == '\\' && rest.size() >= 2)
      rest.remove_prefix(1);
    else if (rest.size() >= 3 && rest[1] == '-') {
      const auto [low, high] = std::minmax(rest[0], rest[2]);
      found = found || (low <= x && x <= high);
      rest.remove_prefix(3);
      continue;
    }
    found = found || rest[0] == x;
    rest.remove_prefix(1);
  }
  rest.remove_prefix(std::min(rest.size(), std::size_t{1}));
  return found != excludes;
}

/// Matches `x` with the first part of the pattern, and removes that part.
bool match_one(std::string_view& pattern, char x) {
  if (pattern.empty())
    return false;
  auto first = pattern[0];
  pattern.remove_prefix(1);
  if (first == '[')
    return matches_set(pattern, x);
  if (first == '?')
    return true;
  if (first == '\\' && !pattern.empty()) {
    first = pattern[0];
    pattern.remove_prefix(1);
  }
  return first == x;
}

} // namespace

bool matches_pattern(std::string_view pattern, std::string_view text) {
  auto steps_left = std::numeric_limits<std::size_t>::max();
  return matches_pattern(pattern, text, steps_left);
}

bool matches_pattern(
  std::string_view pattern, std::string_view text, std::size_t& steps_left) {
  auto behind_star = std::optional<std::string_view>{}; // The rest of the pattern.
  auto resume = std::string_view{}; // Where to go on if that `*` covers one more.
  while (!text.empty()) {
    if (pattern.starts_with('*')) {
      pattern.remove_prefix(1);
      if (pattern.empty())
        return true;
      behind_star = pattern;
      resume = text;
      continue;
    }
    const auto size = pattern.size();
    const auto matches = match_one(pattern, text[0]);
    steps_left -= std::min(steps_left, 1 + size - pattern.size());
    if (steps_left == 0)
      return false;
    if (matches) {
      text.remove_prefix(1);
    } else if (behind_star) {
      pattern = *behind_star;
      resume.remove_prefix(1);
      text = resume;
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of('*') == std::string_view::npos;
}

} // namespace troupe::router::redis
