/// The clock that the parts of a node read. Its wall time does not follow a jump of the
/// system's wall clock until the node has compared that with other nodes.
///
/// Meanwhile the time goes on with the monotonic clock. Each reading makes this check itself,
/// so there is no moment between a jump and its detection. Thread-safe.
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

  /// Returns both clocks of the system, without the guard.
  [[nodiscard]] reading read_system() const;

  /// From now on, the wall time is the monotonic time plus `skew`.
  void use(duration skew, actors::wall_trust how);

private:
  static constexpr auto unguarded = duration::min();

  actors::node_clock* system_;
  std::atomic<duration> skew_{unguarded};
  std::atomic<actors::wall_trust> trust_ = actors::wall_trust::trusted;
};

} // namespace troupe::clocks
