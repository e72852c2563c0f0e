#include "router/actors/outbox/waiting_room.hpp"

#include "actors/base/containers.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router {

namespace {

// With several providers, the next message may be for one that is still full.
constexpr auto tries_per_place = std::size_t{2};

} // namespace

std::uint64_t
waiting_room::enter(const std::string& name, message_place lane, time_point now) {
  auto& x
    = queues_.try_emplace(name, queue{.poll_at = now + poll_interval}).first->second;
  x.poll_count = 0;
  x.lanes.emplace(++last_ticket_, std::move(lane));
  return last_ticket_;
}

void waiting_room::leave(std::uint64_t ticket) {
  for (auto& [name, x] : queues_)
    x.lanes.erase(ticket);
}

void waiting_room::freed(const std::string& name) {
  if (auto* found = find_or_null(queues_, name))
    found->due_count += tries_per_place;
}

std::vector<message_place> waiting_room::take(time_point now) {
  auto result = std::vector<message_place>{};
  for (auto& [name, x] : queues_) {
    if (x.poll_at <= now) {
      x.poll_at = now + poll_interval;
      x.poll_count = std::max<std::size_t>(1, 2 * x.poll_count);
      x.due_count += x.poll_count;
    }
    for (; x.due_count > 0 && !x.lanes.empty(); --x.due_count)
      result.push_back(std::move(x.lanes.extract(x.lanes.begin()).mapped()));
  }
  std::erase_if(queues_, [](const auto& x) { return x.second.lanes.empty(); });
  return result;
}

time_point waiting_room::wake_at() const {
  auto result = time_point::max();
  for (const auto& [name, x] : queues_)
    result = std::min(result, x.poll_at);
  return result;
}

} // namespace troupe::router
