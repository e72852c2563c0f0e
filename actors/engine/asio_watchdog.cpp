#include "actors/engine/asio_watchdog.hpp"

#include "actors/base/posix_thread.hpp"

#include <utility>

namespace troupe::actors {

turn_watchdog::turn_watchdog(const event_loops& loops, duration turn_max, report tell)
    : loops_{loops}, tell_{std::move(tell)},
      last_(loops.all().size()), thread_{[this, turn_max](const std::stop_token& stop) {
        watch(stop, turn_max);
      }} {}

void turn_watchdog::watch(const std::stop_token& stop, duration interval) {
  begin_thread("troupe-watchdog");
  auto lock = std::unique_lock{mutex_};
  while (!stop.stop_requested()) {
    never_.wait_for(lock, stop, interval, [] { return false; });
    look();
  }
}

// An actor that is seen twice has run for the whole interval.
void turn_watchdog::look() {
  for (std::size_t i = 0; i < last_.size(); ++i) {
    auto& last = last_[i];
    const auto now = loops_.all()[i]->running();
    if (now.actor == nullptr || now.number != last.what.number)
      last = {now, false};
    else if (!std::exchange(last.told, true))
      tell_(now.actor);
  }
}

} // namespace troupe::actors
