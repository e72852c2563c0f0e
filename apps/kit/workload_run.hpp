/// Runs an app's workloads (its fault tests, troupe/workload.hpp) under the commands `sim` and
/// `chaos`: the setup, the steps of the clients, and the check, each with a deadline.
#pragma once

#include "apps/lab/plan/workload.hpp"

#include <vector>

#include <troupe/workload.hpp>

namespace troupe::apps {

/// Returns a factory of one workload that runs all `entries` side by side; empty if there are none.
[[nodiscard]] lab::workload_maker
workload_of(std::vector<detail::workload_entry> entries);

} // namespace troupe::apps
