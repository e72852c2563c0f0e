/// Shrinks a failing simulation to few faults and clients (`troupe sim --shrink`).
#pragma once

#include "apps/lab/plan/simulation.hpp"

#include <functional>
#include <optional>
#include <string>

namespace troupe::lab {

/// Returns the first violated invariant's name: the text before its colon. Empty if `x` has passed.
[[nodiscard]] std::string violated_property(const sim_result& x);

/// A run that still fails, and its result.
struct shrunk_run {
  sim_request request;
  sim_result result;
};

/// Runs a request. Returns its result if the run fails in the same way as the first one.
using failing_run = std::function<std::optional<sim_result>(const sim_request&)>;

/// Removes faults, then clients, then time, as long as the run fails. No single fault of the
/// returned run can be removed, but a smaller run with other faults may exist. Cost: mostly some
/// dozens of runs; at worst, about the square of the number of faults. Source: Zeller, Hildebrandt,
/// "Simplifying and isolating failure-inducing input" (2002), their ddmin, for the faults.
[[nodiscard]] shrunk_run shrink(shrunk_run failed, const failing_run& fails);

} // namespace troupe::lab
