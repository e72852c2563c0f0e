#include "router/front/routes/waiting_requests.hpp"

namespace troupe::router {

void waiting_requests::remove(const waiting_request& x) {
  const auto is_x = [&](const entry& y) { return y.which == &x; };
  all_.remove_if(is_x);
  passed_.remove_if(is_x);
}

// A client that is bound to a server does not take the room of another one, so the first
// request may have to let others pass. A request leaves the list while it tries, because
// that may destroy it.
void waiting_requests::try_again(const std::function<bool()>& has_room) {
  while (!all_.empty() && has_room()) {
    const auto first = all_.front();
    all_.pop_front();
    if (!first.which->try_again())
      passed_.push_back(first);
  }
  all_.splice(all_.begin(), passed_);
}

// All wait equally long, so the first one is the first to give up.
void waiting_requests::sweep(time_point now) {
  while (!all_.empty() && now >= all_.front().until) {
    auto& late = *all_.front().which;
    all_.pop_front();
    late.give_up();
  }
}

} // namespace troupe::router
