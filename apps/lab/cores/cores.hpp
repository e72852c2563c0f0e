/// The simulator of `troupe sim --cores-only`. It tests the cores (replication state machines
/// without I/O) of one shard's replicas on simulated networks, disks and clocks, under faults.
#pragma once

#include "apps/lab/plan/simulation.hpp"

namespace troupe::lab {

[[nodiscard]] simulator make_cores_simulator();

} // namespace troupe::lab
