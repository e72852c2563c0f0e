/// The scripts that were stopped on this node in the last two seconds. Thread-safe. While there are
/// none, `has` takes no lock.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::router {

class recent_stops {
public:
  void add(std::string_view digest, std::uint64_t wall_ms);
  [[nodiscard]] bool has(std::string_view digest, std::uint64_t wall_ms) const;

private:
  std::atomic<std::uint64_t> last_ms_ = 0;
  mutable std::mutex mutex_; // Guards the list.
  std::deque<std::pair<std::string, std::uint64_t>>
    stops_; // The last ones, with their times.
};

} // namespace troupe::router
