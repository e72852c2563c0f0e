/// Checks that a master holds no record back for longer than its settings allow, neither in a group
/// of writes nor from a spare slave.
#pragma once

#include "storage/replica/state.hpp"

namespace troupe::lab {

/// For one replica. It keeps its own times, and does not trust those of the replica.
class delay_checker {
public:
  /// Call it after each event, with the replica's clock and the tick that it has asked for.
  /// Throws `property_violated`.
  void handled(const storage::replica_state& s, time_point now, time_point wake_at);

private:
  /// The oldest records that are held back.
  struct held_records {
    lsn last{};
    time_point since{};

    /// The records behind `passed`, up to `end`, are held back now. Returns how long the oldest
    /// will have waited at the next tick.
    [[nodiscard]] duration wait(lsn passed, lsn end, time_point now, time_point wake_at);
  };

  held_records in_group_;
  held_records from_slaves_;
};

} // namespace troupe::lab
