/// Judges whether the healthy nodes of a fault test served their clients while another node had a
/// lasting fault, and whether an alert named that node. Times are since the run's start.
#pragma once

#include "apps/lab/plan/progress_bounds.hpp"
#include "apps/lab/plan/words.hpp"

#include <string>
#include <vector>

namespace troupe::lab {

struct timed_request {
  std::string node; ///< The node that got it.
  duration begun{};
  duration ended{};
  bool has_failed = false;
};

/// An alert that the node `observer` listed at `at`.
struct alert_sighting {
  duration at{};
  std::string observer;
  std::string condition;
  std::string subject;
  std::string text;
};

struct lasting_fault {
  fault_kind kind{};
  std::vector<std::string> targets; ///< Its node, or both ends of a `single_link`.
  duration begun{};
  duration ended{};
};

struct progress_verdict {
  std::string figures;               ///< One line for people.
  std::vector<std::string> failures; ///< A sentence for each bound that was missed.
};

/// All `nodes` but the targets are healthy; both ends of a cut link are healthy, too. The usual
/// latency is that of the second half of the time before the fault. An alert counts if a healthy
/// node lists it, and none did before the fault.
[[nodiscard]] progress_verdict judge_progress(
  const progress_bounds& bounds, const lasting_fault& fault,
  const std::vector<std::string>& nodes, const std::vector<timed_request>& requests,
  const std::vector<alert_sighting>& alerts);

/// The quantile `share` of `values`, 0.5 being the median; zero when there are none.
[[nodiscard]] duration quantile(std::vector<duration> values, double share);

} // namespace troupe::lab
