/// The failure detector's timer for a suspected cluster member, which must *refute* (prove that it
/// is alive) or be declared dead. The more nodes suspect it (*accusers*), the shorter the time.
/// Source: Lifeguard (Dadgar, Phillips, Currey 2017) section IV-B, "Local Health Aware
/// Suspicion": SuspicionTimeout = max(Min, Max - (Max - Min) * log(C + 1) / log(K + 1)).
#pragma once

#include "actors/base/ids.hpp"
#include "actors/base/time.hpp"

#include <algorithm>
#include <optional>
#include <set>

namespace troupe::cluster {

/// The formula above, with C = `confirmed` and K = `expected`, in whole milliseconds.
/// Returns `min` if `expected` is 0.
[[nodiscard]] duration
suspicion_timeout(unsigned confirmed, unsigned expected, duration min, duration max);

/// One suspicion of one member. A restart or refutation of the member ends the suspicion.
class suspicion {
public:
  struct limits {
    /// The number of further accusers that reduces the time-out to `min`.
    unsigned expected = 0;
    duration min{};
    duration max{};
  };

  suspicion(const node_id& accuser, const limits& within, time_point now);

  /// Adds an accuser. Returns true if that shortened the time-out. Then the suspicion
  /// should be passed on to other nodes.
  [[nodiscard]] bool confirm(const node_id& accuser);

  /// Extends the time-out by `lost`, during which this node did not run.
  void defer(duration lost);

  /// Shortens the time-out to `min` / 2 after `silent_since`, once all expected accusers agree.
  /// `silent_since` is when a broken connection last heard from the member.
  void hasten(time_point silent_since);

  void relent() { silent_since_.reset(); } ///< Undoes `hasten`.

  /// Returns true if the suspicion has lasted for at least `min`, or until its deadline.
  [[nodiscard]] bool min_elapsed(time_point now) const {
    return now >= std::min(start_ + limits_.min, deadline());
  }

  /// When the member is declared dead unless it refutes.
  [[nodiscard]] time_point deadline() const;

private:
  limits limits_;
  time_point start_;
  std::optional<time_point> silent_since_;
  std::set<node_id> accusers_; // Including the first.
};

} // namespace troupe::cluster
