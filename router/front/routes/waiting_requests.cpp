#include "router/front/routes/waiting_requests.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router::front {

std::uint64_t
waiting_requests::add(std::size_t thread, std::optional<std::size_t> bound) {
  all_.emplace_hint(all_.end(), ++last_ticket_, entry{thread, bound});
  return last_ticket_;
}

bool waiting_requests::begin_round() {
  if (all_.empty())
    return false;
  repeats_round_ = std::exchange(is_in_round_, true);
  return !repeats_round_;
}

std::optional<waiting_requests::turn>
waiting_requests::next_turn(const room_check& has_room) {
  const auto is_any_free = has_room(std::nullopt);
  const auto fits = [&](const auto& x) {
    return x.second.bound ? has_room(x.second.bound) : is_any_free;
  };
  auto next = std::find_if(all_.upper_bound(last_turn_), all_.end(), fits);
  if (next == all_.end() && std::exchange(repeats_round_, false))
    next = std::ranges::find_if(all_, fits);
  if (next == all_.end()) {
    is_in_round_ = false;
    last_turn_ = 0;
    return std::nullopt;
  }
  last_turn_ = next->first;
  return turn{next->first, next->second.thread};
}

} // namespace troupe::router::front
