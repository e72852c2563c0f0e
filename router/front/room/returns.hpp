/// Finds the visitors of a waiting room who were admitted but never came back, so that a full room
/// can revoke their *passes* (admissions) for others. Each load balancer (*front*) notes the
/// cookies that it sees, and reports them in the queue's shared record, the `room_line`.
#pragma once

#include "actors/base/time.hpp"
#include "router/front/room/line.hpp"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <set>
#include <utility>

namespace troupe::router::front {

class room_returns {
public:
  /// Notes a request of the visitor who has `place` in the queue.
  void came_back(std::uint64_t place, const room_line& x) {
    if (is_news(place, x) && places_.size() < room_line::absent_max)
      places_.insert(place);
  }

  /// Advances the timeouts of length `return_within`. Call it after each read of the record `x`.
  void saw(const room_line& x, time_point now, duration return_within) {
    std::erase_if(
      places_, [&](std::uint64_t y) { return y > x.issued || !is_news(y, x); });
    if (!x.unseen.empty() && (calls_.empty() || calls_.back().second != x.unseen.back()))
      calls_.emplace_back(now, x.unseen.back());
    for (; !calls_.empty() && calls_.front().first + return_within <= now;
         calls_.pop_front())
      overdue_ = calls_.front().second;
  }

  /// Restarts all return timeouts, because no front could report during an outage.
  void restart() {
    calls_.clear();
    overdue_ = 0;
  }

  /// Whether `apply` would change `x`, the record last passed to `saw`.
  [[nodiscard]] bool changes(const room_line& x) const {
    return (!places_.empty() && *places_.begin() <= x.serving) || x.can_revoke(overdue_);
  }

  /// Marks the returned visitors as seen in the record `x`, and revokes overdue passes.
  void apply(room_line& x) const {
    std::erase_if(x.unseen, [&](std::uint64_t y) { return places_.contains(y); });
    x.revoke(overdue_);
  }

private:
  // A pass of another front may be newer than this front's record.
  [[nodiscard]] static bool is_news(std::uint64_t place, const room_line& x) {
    return x.terms.active_max != 0
           && (place > x.serving || std::ranges::binary_search(x.unseen, place));
  }

  std::set<std::uint64_t> places_; // Returned, but the record does not show that yet.
  std::deque<std::pair<time_point, std::uint64_t>> calls_; // By when a place was called.
  std::uint64_t overdue_ = 0; // The places up to this one have timed out.
};

} // namespace troupe::router::front
