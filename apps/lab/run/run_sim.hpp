/// Runs `troupe sim` with parsed options.
#pragma once

#include "apps/lab/plan/sim_options.hpp"

#include <iosfwd>
#include <string>

namespace troupe::lab {

/// Prints text for people to `out`. With `options.json`, prints lines of JSON to `out`
/// and text to `err`. `program` is its name in commands that repeat a run. Returns the
/// exit code: 0 when all runs passed, else 1. Fails with ec::invalid_argument, or with
/// ec::system when no process can be made.
/// @pre this process has a single thread.
[[nodiscard]] expected<int> run_sim(
  const std::string& program, const simulator& what, const sim_options& options,
  std::ostream& out, std::ostream& err);

} // namespace troupe::lab
