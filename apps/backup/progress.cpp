#include "apps/backup/progress.hpp"

#include <algorithm>
#include <iostream>

#include <fmt/format.h>

namespace troupe::apps::backup {

void say(const std::string& line) { std::cout << line << std::endl; }

void warn(const std::string& line) { std::cerr << "warning: " << line << std::endl; }

wall_point time_of_day() {
  return wall_point{std::chrono::system_clock::now().time_since_epoch()};
}

void progress::add(std::uint64_t amount) {
  constexpr auto interval = std::chrono::seconds{2};
  done_ = std::min(done_ + amount, total_);
  const auto now = std::chrono::steady_clock::now();
  if (now - said_at_ < interval || total_ == 0)
    return;
  said_at_ = now;
  say(fmt::format("{}: {} %", doing_, done_ * 100 / total_));
}

} // namespace troupe::apps::backup
