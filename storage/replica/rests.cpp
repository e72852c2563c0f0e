#include "storage/replica/rests.hpp"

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
  if (!t.s.time_since)
    return;
  if (const auto taken = t.s.time_since(t.now); taken >= t.s.self.turn_max)
    t.s.master->rests_until = t.now + taken + rest_length;
}

void defer(mastership& m, client_request&& request) {
  m.deadline = std::min(m.deadline, deadline_of(request));
  m.deferred.push_back(std::move(request));
}

void defer_older(mastership& m, std::deque<client_request>& requests) {
  m.deferred.insert(
    m.deferred.begin(), std::make_move_iterator(requests.begin()),
    std::make_move_iterator(requests.end()));
  requests.clear();
}

void end_rest(turn& t) {
  auto& m = *t.s.master;
  if (t.now < m.rests_until)
    return;
  m.rests_until = time_point::max();
  while (!m.deferred.empty() && !is_resting(m)) {
    auto request = std::move(m.deferred.front());
    m.deferred.pop_front();
    on_request(t, std::move(request));
  }
}

} // namespace troupe::storage
