#include "storage/clocks/guarded_clock.hpp"

#include <chrono>
#include <utility>

namespace troupe::clocks {

wall_point guarded_clock::wall_time() const {
  const auto skew = skew_.load();
  const auto shown = system_->wall_time();
  if (skew == unguarded)
    return shown;
  const auto continued = wall_point{system_->now().time_since_epoch() + skew};
  return std::chrono::abs(shown - continued) < jump_min ? shown : continued;
}

void guarded_clock::schedule(
  caf::strong_actor_ptr receiver, duration delay, caf::message content) {
  system_->schedule(std::move(receiver), delay, std::move(content));
}

// A thread that is interrupted between the two clocks would see a jump.
reading guarded_clock::read_system() const {
  while (true) {
    const auto before = system_->now();
    const auto wall = system_->wall_time();
    const auto after = system_->now();
    if (after - before < jump_min / 10)
      return {after, wall};
  }
}

// In this order: whoever sees the trust also sees the time that it is about.
void guarded_clock::use(duration skew, actors::wall_trust how) {
  skew_ = skew;
  trust_ = how;
}

} // namespace troupe::clocks
