/// How the `line` of a topic names one blocked command.
///
/// Release 0.3 takes that text for the name of a line, and so it can wake the command too.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::redis {

/// Begins the lines whose clients get turns. They sort behind all others.
inline constexpr auto mark_of_turns = '~';

struct place_in_line {
  std::int64_t waiter = 0; ///< Identifies the command in the cluster.
  std::int64_t client = 0; ///< As CLIENT ID says it.
  std::int64_t key_count = 1;
  std::string line{}; ///< See `line_of`. Empty: the command only writes this key.
};

[[nodiscard]] std::string to_string(const place_in_line& x);

/// Returns none for a line of release 0.3.
[[nodiscard]] std::optional<place_in_line> parse_place_in_line(std::string_view text);

} // namespace troupe::router::redis
