#include "storage/replica/rests.hpp"

#include "actors/base/marks.hpp"
#include "storage/replica/writes.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

namespace troupe::storage {

namespace {

/// Enough for the host's loop to send, to receive and to run its other actors.
constexpr auto rest_length = std::chrono::milliseconds{1};

} // namespace

void rest_if_late(turn& t) {
  // No time passes during a simulated event.
  if (const auto taken
      = buggify_delay<"storage: a master rests after a slow request">(10 * rest_length);
      taken > duration{})
    t.s.master->rests_until = t.now + taken;
  if (!t.s.time_since)
    return;
  if (const auto taken = t.s.time_since(t.now); taken >= t.s.turn_budget())
    t.s.master->rests_until = t.now + taken + rest_length;
}

bool may_take_older(turn& t) {
  auto& m = *t.s.master;
  if (
    !is_resting(m)
    && (m.reads.size() >= t.s.self.waiting_count_max || m.read_bytes >= t.s.self.reading_bytes_max))
    m.rests_until = t.now + rest_length;
  return !is_resting(m);
}

void defer(mastership& m, client_request&& request) {
  m.deadline = std::min(m.deadline, deadline_of(request));
  m.deferred.push_back(std::move(request));
}

void put_in_front(
  std::deque<client_request>& queue, std::deque<client_request>& requests) {
  queue.insert(
    queue.begin(), std::make_move_iterator(requests.begin()),
    std::make_move_iterator(requests.end()));
  requests.clear();
}

void end_rest(turn& t) {
  auto& m = *t.s.master;
  if (t.now < m.rests_until)
    return;
  m.rests_until = time_point::max();
  while (!m.deferred.empty() && may_take_older(t)) {
    auto request = std::move(m.deferred.front());
    m.deferred.pop_front();
    on_request(t, std::move(request));
  }
}

} // namespace troupe::storage
