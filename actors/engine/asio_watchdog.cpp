#include "actors/engine/asio_watchdog.hpp"

#include "actors/base/posix_thread.hpp"

#include <algorithm>
#include <atomic>
#include <memory>
#include <utility>

namespace troupe::actors {

namespace {

// Each look wakes an idle node. Runs that end in between are noted by their loops.
constexpr auto turns_between_looks = 4;

constexpr auto tolerated_probes = 5;

struct probed_loop {
  event_loop* loop;
  bool may_hang;
  std::shared_ptr<std::atomic<int>> unanswered;
};

struct probed_loops {
  std::mutex mutex;
  std::vector<probed_loop> all;
  bool spares_sound_ones
    = false; // In each other round, because a probe wakes an idle thread.
};

probed_loops& loops_of_process() {
  static auto result = probed_loops{};
  return result;
}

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

void add_probed_loop(event_loop& x, bool may_hang) {
  auto& loops = loops_of_process();
  const auto lock = std::lock_guard{loops.mutex};
  loops.all.push_back({&x, may_hang, std::make_shared<std::atomic<int>>(0)});
}

void remove_probed_loop(const event_loop& x) {
  auto& loops = loops_of_process();
  const auto lock = std::lock_guard{loops.mutex};
  std::erase_if(loops.all, [&x](const probed_loop& each) { return each.loop == &x; });
}

std::chrono::seconds probe_loops() {
  auto& loops = loops_of_process();
  const auto lock = std::lock_guard{loops.mutex};
  loops.spares_sound_ones = !loops.spares_sound_ones;
  auto most = 0;
  for (const auto& x : loops.all) {
    if (loops.spares_sound_ones && *x.unanswered == 0)
      continue;
    const auto count = (*x.unanswered)++;
    if (count == 0)
      x.loop->post([unanswered = x.unanswered] { *unanswered = 0; });
    most = std::max(most, x.may_hang ? 0 : count);
  }
  return most * probe_interval;
}

bool has_hanging_loop() {
  auto& loops = loops_of_process();
  const auto lock = std::lock_guard{loops.mutex};
  return std::ranges::any_of(
    loops.all, [](const probed_loop& x) { return *x.unanswered > tolerated_probes; });
}

} // namespace troupe::actors
