/// A fault of a chaos run as it happened, for checkers and reports.
#pragma once

#include "actors/base/time.hpp"
#include "apps/lab/plan/fault_plan.hpp"

#include <optional>
#include <string>
#include <vector>

namespace troupe::lab {

struct strike {
  planned_fault fault;
  duration begun{};                 ///< Since the run's start, as is `ended`.
  std::optional<duration> ended{};  ///< None: not yet.
  std::vector<std::string> nodes{}; ///< Its targets; none: no node was free for it.

  [[nodiscard]] bool struck() const { return !nodes.empty(); }
};

/// Whether the fault ends processes.
[[nodiscard]] bool kills(fault_kind x);

/// One line for people: "#2 at 3.001 s: kill of n2 for 1.500 s".
[[nodiscard]] std::string to_string(const strike& x);

} // namespace troupe::lab
