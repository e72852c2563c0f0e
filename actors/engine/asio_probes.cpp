#include "actors/engine/asio_probes.hpp"

#include "actors/engine/asio_loop.hpp"

#include <algorithm>
#include <atomic>
#include <memory>
#include <mutex>
#include <vector>

namespace troupe::actors {

namespace {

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
