/// The command `chaos`: a cluster of real processes, under faults.
#pragma once

#include "apps/base/app_command.hpp"
#include "apps/lab/plan/workload.hpp"

#include <string>

namespace troupe::lab {

/// `program` is the name that people type.
[[nodiscard]] apps::app_command
chaos_command(const std::string& program, const workload_maker& workload);

} // namespace troupe::lab
