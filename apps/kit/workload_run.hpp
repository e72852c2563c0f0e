/// Runs the workloads of an app (troupe/workload.hpp) under `sim` and `chaos`: the setup, the
/// steps of the clients, and the check, each with a deadline.
#pragma once

#include "apps/lab/plan/workload.hpp"

#include <vector>

#include <troupe/workload.hpp>

namespace troupe::apps {

/// All of `entries` run side by side. Returns an empty function if there are none.
[[nodiscard]] lab::workload_maker
workload_of(std::vector<detail::workload_entry> entries);

} // namespace troupe::apps
