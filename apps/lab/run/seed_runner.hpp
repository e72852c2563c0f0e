/// Runs seeds, several at the same time, each in its own process.
#pragma once

#include "actors/base/error.hpp"
#include "apps/lab/plan/sim_options.hpp"

#include <functional>

namespace troupe::lab {

/// Runs one seed. When its process dies, runs it again to learn its trace and its plan.
/// Fails with ec::system when no process can be made.
[[nodiscard]] expected<sim_result>
run_seed(const simulator& what, const sim_request& request);

/// The same, with a line for each event in `trace_file`. Fails with ec::invalid_argument
/// when that cannot be written.
[[nodiscard]] expected<sim_result> run_seed(
  const simulator& what, const sim_request& request, const std::string& trace_file);

/// Runs all seeds of `options`, and calls `each` with their results in the order of the
/// seeds. Fails as `run_seed`.
[[nodiscard]] error run_seeds(
  const simulator& what, const sim_options& options,
  const std::function<void(const sim_result&)>& each);

} // namespace troupe::lab
