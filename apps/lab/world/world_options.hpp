/// The sizes, speeds and faults of one run of whole nodes.
#pragma once

#include "actors/base/time.hpp"
#include "apps/lab/plan/simulation.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace troupe::lab {

/// The seed draws what the request leaves open.
struct world_options {
  std::size_t node_count = 3;
  std::size_t shard_count = 1;
  std::size_t replica_count = 3;
  std::size_t client_count = 4;
  duration latency_max{}; ///< Between two machines.
  double lease_read_ratio = 0.5;
  std::vector<std::string> knobs; ///< Set to an extreme: `draw_knobs`.
  lab::fault_kinds fault_kinds;   ///< Switched on.
  fault_plan plan;
};

/// Fails with ec::invalid_argument when the sizes of the request do not fit each other.
[[nodiscard]] error check_sizes(const sim_request& request);

/// @pre `check_sizes(request)` did not fail.
[[nodiscard]] world_options draw_options(const sim_request& request);

} // namespace troupe::lab
