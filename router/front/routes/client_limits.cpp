#include "router/front/routes/client_limits.hpp"

#include <algorithm>
#include <chrono>

namespace troupe::router {

using namespace std::chrono_literals;

bool client_limits::begin(std::string_view client, time_point now, permit& result) {
  if (clients_.size() >= cleaning_size_)
    forget_idle(now);
  auto name = std::string{client};
  auto& x = clients_[name];
  if (config_.active_max > 0 && x.active >= config_.active_max)
    return false;
  if (config_.rate_max > 0) {
    const auto price = duration{1s} / config_.rate_max;
    const auto paid_until = std::max(x.paid_until, now);
    if (paid_until - now > price * config_.burst_max)
      return false;
    x.paid_until = paid_until + price;
  }
  ++x.active;
  result = permit{*this, std::move(name)};
  return true;
}

void client_limits::end(const std::string& client) { --clients_.at(client).active; }

// Takes a constant time for each new client, on average.
void client_limits::forget_idle(time_point now) {
  std::erase_if(clients_, [&](const auto& x) {
    return x.second.active == 0 && x.second.paid_until <= now;
  });
  cleaning_size_ = std::max<std::size_t>(1'024, 2 * clients_.size());
}

} // namespace troupe::router
