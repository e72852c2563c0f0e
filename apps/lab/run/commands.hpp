/// The subcommands that test a cluster under faults. `program` is the executable's name as people
/// type it, and `workload` creates the app's own test clients and checks.
#pragma once

#include "apps/base/app_command.hpp"
#include "apps/lab/plan/workload.hpp"
#include "apps/node/service_environment.hpp"

#include <string>
#include <vector>

namespace troupe::lab {

/// Returns the command `sim`, which simulates nodes with `services` in virtual time.
/// @param features see `simulated_app`
[[nodiscard]] apps::app_command sim_command(
  const std::string& program, const apps::service_maker& services,
  const workload_maker& workload, const std::vector<std::string>& features = {});

/// Returns the command `chaos`, which runs the nodes as real processes.
[[nodiscard]] apps::app_command
chaos_command(const std::string& program, const workload_maker& workload);

} // namespace troupe::lab
