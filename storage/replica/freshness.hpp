/// Bounds the staleness of a slave's (Raft follower's) data, so that it can serve reads with a
/// maximum lag. Uses the numbered heartbeats (*Beats*, or *rounds*) of the master (leader), and
/// needs no synchronised clocks. The *store* is the slave's database.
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
  /// Notes that this slave acknowledges `m` now. `at` is the master's Raft term. Ignores late and
  /// repeated Beats, and remembers at most four rounds per `beat_interval`, the shard's heartbeat
  /// interval.
  void acknowledges(epoch at, const beat& m, time_point now, duration beat_interval);

  /// Notes that the store has applied the log up to `applied`, which may advance `as_of`.
  void applied_to(lsn applied);

  /// Returns a local time such that the store has every record that was committed before it.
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
