/// Bounds the staleness of a slave's (Raft follower's) rows from heartbeats (*Beats*), without
/// synchronised clocks.
///
/// A slave notes when it acknowledges each Beat, by its own clock. With a later Beat the
/// master says which acknowledgement it had before that Beat's round began, and with a still
/// later one that a majority has acknowledged the round. So it was still the master when the
/// round began, and its commit position at that time covers every write that any master had
/// committed before the slave's first acknowledgement. Once the slave has applied that much,
/// its rows are as of that acknowledgement.
///
/// This takes two Beats. So the rows of an idle shard are 2 to 3 beats old, as far as the
/// slave can know.
///
/// Invariant: `as_of` never decreases. Cost: O(log Beats), and the memory is bounded.
/// Source: the read index of Ongaro's thesis, section 6.4, with a clock beside it.
#pragma once

#include "actors/base/time.hpp"
#include "storage/replica/protocol.hpp"

#include <cstdint>
#include <deque>
#include <optional>

namespace troupe::storage {

class freshness {
public:
  /// This slave acknowledges `m`, from the master of epoch `at`, now. `beat_interval` is that
  /// of the shard.
  void acknowledges(epoch at, const beat& m, time_point now, duration beat_interval);

  /// The store shows everything up to `applied`.
  void applied_to(lsn applied);

  /// The store shows every record that was committed before this time of the own clock.
  /// Returns `time_point::min()` while nothing is known.
  [[nodiscard]] time_point as_of() const { return as_of_; }

private:
  /// A Beat that was acknowledged.
  struct round {
    std::uint64_t number = 0;
    time_point acked_at;
    std::optional<time_point> as_of; ///< `commit` covers everything before this time.
    lsn commit;
  };

  /// The rows are as of `as_of` when everything up to `commit` is applied.
  struct proof {
    time_point as_of;
    lsn commit;
  };

  [[nodiscard]] const round* newest_up_to(std::uint64_t number) const;
  void add(const proof& x);

  epoch at_; // Epoch of the rounds: each master counts its own.
  std::deque<round> rounds_;
  std::deque<proof> proofs_; // Ascending.
  duration distance_{};      // The least time between two proofs.
  time_point as_of_ = time_point::min();
};

} // namespace troupe::storage
