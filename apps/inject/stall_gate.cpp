#include "apps/inject/stall_gate.hpp"

namespace troupe::apps {

void stall_gate::set(const disk_weather& weather) {
  {
    auto guard = std::lock_guard{mutex_};
    weather_ = weather;
  }
  changed_.notify_all();
}

void stall_gate::pass() {
  auto lock = std::unique_lock{mutex_};
  changed_.wait_for(
    lock, weather_.each_sync, [this] { return weather_.each_sync == duration::zero(); });
  changed_.wait(lock, [this] { return !weather_.stalled; });
}

error stall_gate::check_room() const {
  auto guard = std::lock_guard{mutex_};
  return weather_.full ? fail(ec::system, "no space left on the disk (an injected fault)")
                       : error{};
}

bool stall_gate::is_calm() const {
  auto guard = std::lock_guard{mutex_};
  return weather_ == disk_weather{};
}

bool stall_gate::is_filled() const {
  auto guard = std::lock_guard{mutex_};
  return weather_.filled;
}

} // namespace troupe::apps
