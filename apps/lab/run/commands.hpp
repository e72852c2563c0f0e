/// The commands that test a cluster under faults: `sim` in virtual time, and `chaos` with real
/// processes.
#pragma once

#include "apps/base/app_command.hpp"
#include "apps/lab/plan/workload.hpp"
#include "apps/node/service_environment.hpp"

#include <string>

namespace troupe::lab {

/// `program` is the name that people type. Its nodes have `services`.
[[nodiscard]] apps::app_command sim_command(
  const std::string& program, const apps::service_maker& services,
  const workload_maker& workload);

/// `program` is the name that people type.
[[nodiscard]] apps::app_command
chaos_command(const std::string& program, const workload_maker& workload);

} // namespace troupe::lab
