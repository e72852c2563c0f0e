/// The clock that a node's modules read. Its wall time ignores a jump of the system's wall clock
/// until the node has compared that with other nodes, and meanwhile advances with the monotonic
/// clock. Each reading checks for a jump itself, so none is ever visible. Thread-safe.
#pragma once

#include "actors/engine/node_clock.hpp"
#include "storage/clocks/reading.hpp"

#include <atomic>

namespace troupe::clocks {

class guarded_clock final : public actors::node_clock {
public:
  /// Until the first `use`, it shows the system's time, and is trusted.
  /// @pre `system` outlives it.
  explicit guarded_clock(actors::node_clock* system) : system_{system} {}

  [[nodiscard]] time_point now() const override { return system_->now(); }
  [[nodiscard]] wall_point wall_time() const override;
  [[nodiscard]] actors::wall_trust trust() const override { return trust_; }
  void
  schedule(caf::strong_actor_ptr receiver, duration delay, caf::message content) override;

  /// Returns the system's monotonic and wall time, without the guard.
  [[nodiscard]] reading read_system() const;

  /// Sets the wall time to the monotonic time plus `skew`, and `trust()` to `how`. The system's
  /// wall time is still shown while it is within `jump_min` of that time.
  void use(duration skew, actors::wall_trust how);

private:
  static constexpr auto unguarded = duration::min();

  actors::node_clock* system_;
  std::atomic<duration> skew_{unguarded};
  std::atomic<actors::wall_trust> trust_ = actors::wall_trust::trusted;
};

} // namespace troupe::clocks
