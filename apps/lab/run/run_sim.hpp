/// The body of `troupe sim`, which tests a cluster in deterministic simulations with faults.
#pragma once

#include "apps/lab/plan/sim_options.hpp"

#include <iosfwd>
#include <string>

namespace troupe::lab {

/// Runs `what` for each seed of `options`, and prints text to `out`; with `options.json`, JSON
/// lines to `out` and text to `err`. `program` names the executable in replay commands. Returns the
/// exit code: 0 when all runs passed, else 1. Fails with ec::invalid_argument, or with ec::system
/// when no process can be made.
/// @pre this process has a single thread.
[[nodiscard]] expected<int> run_sim(
  const std::string& program, const simulator& what, const sim_options& options,
  std::ostream& out, std::ostream& err);

} // namespace troupe::lab
