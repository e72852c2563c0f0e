#include "router/redis/scripts/recent_stops.hpp"

#include <algorithm>
#include <cstddef>

namespace troupe::router {

namespace {

constexpr auto recent_stops_max = std::size_t{64};

/// Evaluations read the clock at different moments, and it may be set back.
bool is_recent_stop(std::uint64_t stop_ms, std::uint64_t now_ms) {
  constexpr auto recent_ms = std::uint64_t{2'000};
  return std::max(stop_ms, now_ms) - std::min(stop_ms, now_ms) < recent_ms;
}

} // namespace

void recent_stops::add(std::string_view digest, std::uint64_t wall_ms) {
  const auto lock = std::lock_guard{mutex_};
  stops_.emplace_back(digest, wall_ms);
  if (stops_.size() > recent_stops_max)
    stops_.pop_front();
  last_ms_ = wall_ms;
}

bool recent_stops::has(std::string_view digest, std::uint64_t wall_ms) const {
  if (!is_recent_stop(last_ms_, wall_ms))
    return false;
  const auto lock = std::lock_guard{mutex_};
  return std::ranges::any_of(stops_, [&](const auto& x) {
    return x.first == digest && is_recent_stop(x.second, wall_ms);
  });
}

} // namespace troupe::router
