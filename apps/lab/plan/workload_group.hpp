/// Runs several workloads side by side.
#pragma once

#include "apps/lab/plan/workload.hpp"

#include <memory>
#include <vector>

namespace troupe::lab {

/// The result has acknowledged operations only when each of `all` has some.
[[nodiscard]] std::unique_ptr<workload>
group_workloads(std::vector<std::unique_ptr<workload>> all);

} // namespace troupe::lab
