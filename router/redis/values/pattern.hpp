/// Matches the glob patterns of Redis, for example in HSCAN and CONFIG GET.
/// Source: Redis 7.0, util.c, stringmatchlen.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

namespace troupe::router::redis {

/// Whether `text` matches the pattern: `*` stands for any characters, `?` for one, `[a-z]` for one
/// of these, `[^a-z]` for one that is not, and `\` takes the next character as it is.
/// Cost: O(pattern * text).
[[nodiscard]] bool matches_pattern(std::string_view pattern, std::string_view text);

/// Matches within a budget: subtracts its steps from `steps_left`, and returns false at 0.
[[nodiscard]] bool
matches_pattern(std::string_view pattern, std::string_view text, std::size_t& steps_left);

/// Estimates the worst-case steps of `matches_pattern`, capped at `steps_left`.
[[nodiscard]] inline std::size_t
pattern_steps(std::string_view pattern, std::string_view text, std::size_t steps_left) {
  return pattern == "*" ? 0 : std::min(pattern.size() * (text.size() + 1), steps_left);
}

} // namespace troupe::router::redis
