#include "router/address/recent_connections.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>

namespace troupe::router {

namespace {

using namespace std::chrono_literals;

constexpr auto recent_count_max = std::size_t{512};
constexpr auto recent_bytes_max = std::size_t{4} << 10U;

// At most 200 texts a second, after a burst of about ten.
constexpr auto recent_interval_min = 5ms;
constexpr auto recent_burst = 50ms;

} // namespace

void recent_connections::accepted(
  const std::vector<client_connection>& all, time_point now) {
  for (const auto& x : all)
    entries_.push_front({x, now});
  entries_.resize(std::min(entries_.size(), recent_count_max));
  has_news_ = has_news_ || !all.empty();
}

void recent_connections::listed(time_point began) {
  const auto count
    = std::erase_if(entries_, [began](const entry& x) { return x.at < began; });
  // A shorter text can wait for the next connection. An empty one withdraws the last.
  has_news_ = has_news_ || (count > 0 && entries_.empty());
}

time_point recent_connections::due() const {
  return has_news_ ? budget_full_at_ - recent_burst : time_point::max();
}

std::optional<std::string> recent_connections::share(time_point now) {
  if (now < due())
    return std::nullopt;
  has_news_ = false;
  auto all = std::vector<client_connection>{};
  for (const auto& x : entries_)
    all.push_back(x.what);
  auto result = print_connections(all, recent_bytes_max);
  budget_full_at_ = std::max(budget_full_at_, now)
                    + std::max<duration>(recent_interval_min, pause_after(result));
  return result;
}

} // namespace troupe::router
