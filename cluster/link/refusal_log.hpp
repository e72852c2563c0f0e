/// Decides which refused links (connections to or from nodes) are logged: each reason once.
///
/// Dials are repeated without a limit, so logging every refusal would fill the log. Logging none
/// would leave people without an explanation why a node does not join. Only refusals that a person
/// must fix are logged: another cluster, no common version, a copied data directory.
///
/// Peers choose part of the text, so the log must be bounded. `refusals_remembered_max`
/// texts are remembered; after that the oldest is dropped, and would be logged again. At
/// most `per_minute_max` lines are logged per minute; a refusal that is suppressed by
/// that limit is logged later if it happens again.
///
/// Does no I/O. One instance per process. Not thread-safe.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/line_limit.hpp"
#include "actors/base/time.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

namespace troupe::cluster {

inline constexpr std::size_t refusals_remembered_max = 64;

class refusal_log {
public:
  static constexpr std::uint32_t per_minute_max = 10; ///< Lines logged per minute.

  struct line {
    std::string why;
    std::uint64_t suppressed = 0; ///< Lines suppressed by the limit since the last line.
  };

  /// Returns the line to log for a refused link, or none if it must not be logged.
  [[nodiscard]] std::optional<line> refused(const error& why, time_point now);

private:
  std::deque<std::string> logged_; // The oldest first.
  line_limit lines_{per_minute_max, std::chrono::minutes{1}};
};

} // namespace troupe::cluster
