/// Progress messages and warnings of `troupe backup` and `troupe restore`.
#pragma once

#include "actors/base/time.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

namespace troupe::apps::backup {

/// Print a line at once: `say` to stdout, `warn` to stderr.
void say(const std::string& line);
void warn(const std::string& line);

[[nodiscard]] wall_point time_of_day();

/// Prints "`doing`: 42 %" every two seconds, so a short step prints nothing.
class progress {
public:
  progress(std::string doing, std::uint64_t total)
      : doing_{std::move(doing)}, total_{total} {}

  void add(std::uint64_t amount); ///< Counts `amount` more of `total` as done.

private:
  std::string doing_;
  std::uint64_t total_;
  std::uint64_t done_ = 0;
  std::chrono::steady_clock::time_point said_at_ = std::chrono::steady_clock::now();
};

} // namespace troupe::apps::backup
