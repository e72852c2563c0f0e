#include "actors/engine/asio_watchdog.hpp"

#include "actors/base/posix_thread.hpp"

#include <utility>

namespace troupe::actors {

namespace {

// Each look wakes an idle node. Runs that end in between are noted by their loops.
constexpr auto turns_between_looks = 4;

} // namespace

turn_watchdog::turn_watchdog(const event_loops& loops, duration turn_max, report tell)
    : loops_{loops}, turn_max_{turn_max}, tell_{std::move(tell)},
      last_(loops.all().size()) {
  look();
  thread_ = std::jthread{[this](const std::stop_token& stop) { watch(stop); }};
}

void turn_watchdog::watch(const std::stop_token& stop) {
  begin_thread("troupe-watchdog");
  auto lock = std::unique_lock{mutex_};
  while (!stop.stop_requested()) {
    never_.wait_for(lock, stop, turns_between_looks * turn_max_, [] { return false; });
    if (!stop.stop_requested())
      look();
  }
}

// An actor that is seen twice has run for the whole interval.
void turn_watchdog::look() {
  for (std::size_t i = 0; i < last_.size(); ++i) {
    auto& last = last_[i];
    auto& loop = *loops_.all()[i];
    const auto tell = [&](const event_loop::activity& x) {
      if (x.actor != nullptr && std::exchange(last.told, x.number) != x.number)
        tell_(x.actor);
    };
    tell(loop.take_long_run(turn_max_));
    const auto now = loop.running();
    if (std::exchange(last.seen, now.number) == now.number)
      tell(now);
  }
}

} // namespace troupe::actors
