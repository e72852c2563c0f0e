#include "storage/clocks/guarded_clock.hpp"

#include <chrono>

#include <doctest/doctest.h>

namespace troupe::clocks {
namespace {

using namespace std::chrono_literals;

struct settable_clock final : actors::node_clock {
  [[nodiscard]] time_point now() const override { return at.now; }
  [[nodiscard]] wall_point wall_time() const override { return at.wall; }
  void schedule(caf::strong_actor_ptr, duration, caf::message) override {}

  reading at{time_point{1h}, wall_point{500'000h}};
};

TEST_CASE("guarded_clock: the first reading after a jump does not show it") {
  auto system = settable_clock{};
  auto guarded = guarded_clock{&system};
  guarded.use(guarded.read_system().skew(), actors::wall_trust::trusted);
  const auto before = guarded.wall_time();
  for (const auto jump : {duration{24h}, duration{-24h}, duration{1s}}) {
    system.at = {time_point{1h + 3s}, before + 3s + jump};
    CHECK(guarded.wall_time() == before + 3s);
    CHECK(guarded.read_system().wall == before + 3s + jump);
  }
  guarded.use(guarded.read_system().skew(), actors::wall_trust::trusted);
  CHECK(guarded.wall_time() == before + 4s);
}

TEST_CASE("guarded_clock: it follows a small correction at once") {
  auto system = settable_clock{};
  auto guarded = guarded_clock{&system};
  guarded.use(guarded.read_system().skew(), actors::wall_trust::comparing);
  system.at.wall += 100ms;
  CHECK(guarded.wall_time() == system.at.wall);
  CHECK(guarded.trust() == actors::wall_trust::comparing);
}

} // namespace
} // namespace troupe::clocks
