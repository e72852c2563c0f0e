/// Scales the time-outs of the cluster's failure detector by this node's health. Score 0: healthy.
///
/// A node that lacks CPU time or network misses answers of healthy peers. It recognises
/// this from its own failures, and then waits longer before it suspects others. Source:
/// Lifeguard (Dadgar, Phillips, Currey 2017) section IV-A, "Local Health Multiplier".
#pragma once

#include <algorithm>

namespace troupe::cluster {

class local_health {
public:
  explicit local_health(unsigned score_max) : score_max_{score_max} {}

  /// Lowers the score by one. Call it when a peer has answered a probe (ping).
  void improve() { score_ -= score_ > 0 ? 1 : 0; }

  /// Raises the score by `evidence`, the number of events that this node itself may have caused:
  /// missing answers, or suspicions about itself that it had to refute.
  void worsen(unsigned evidence) { score_ += std::min(evidence, score_max_ - score_); }

  [[nodiscard]] unsigned score() const { return score_; }

  /// The factor for this node's time-outs, from 1 to `score_max` + 1.
  [[nodiscard]] unsigned multiplier() const { return score_ + 1; }

private:
  unsigned score_max_;
  unsigned score_ = 0;
};

} // namespace troupe::cluster
