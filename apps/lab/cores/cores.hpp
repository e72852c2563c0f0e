/// The simulator of `troupe sim --cores-only`: the cores of one shard's replicas over
/// simulated networks, disks and clocks.
#pragma once

#include "apps/lab/plan/simulation.hpp"

namespace troupe::lab {

[[nodiscard]] simulator make_cores_simulator();

} // namespace troupe::lab
