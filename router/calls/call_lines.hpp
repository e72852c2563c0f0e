/// Decides which service calls get a log line: those that failed or were slow, but only a bounded
/// number per second, so that logging does not make an overload worse.
/// Does no I/O. Not thread-safe. Each service client and each service host has one.
#pragma once

#include "actors/base/line_limit.hpp"
#include "actors/base/time.hpp"

#include <chrono>
#include <cstdint>
#include <optional>

namespace troupe::router {

class call_lines {
public:
  static constexpr std::uint32_t per_second_max = 10; ///< The limit of log lines.

  enum class kind : std::uint8_t { failed, slow };

  struct line {
    call_lines::kind kind = kind::failed;
    /// Failed or slow calls not logged since the last line.
    std::uint64_t suppressed = 0;
  };

  /// Calls that take longer than `slow_after` are slow.
  explicit call_lines(duration slow_after) : slow_after_{slow_after} {}

  /// Call it after each call. Returns what to log, or nothing if the call is fine or suppressed.
  [[nodiscard]] std::optional<line> ended(bool failed, duration took, time_point now);

private:
  duration slow_after_;
  line_limit lines_{per_second_max, std::chrono::seconds{1}};
};

} // namespace troupe::router
