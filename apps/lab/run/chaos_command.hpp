/// The command `chaos`: a cluster of real processes, under faults.
#pragma once

#include "apps/base/app_command.hpp"
#include "apps/lab/plan/workload.hpp"

namespace troupe::lab {

[[nodiscard]] apps::app_command chaos_command(const workload_maker& workload);

} // namespace troupe::lab
