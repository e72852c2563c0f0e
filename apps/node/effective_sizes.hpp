/// Shows the numbers of loops and the sizes of caches that a node really has. By default they
/// follow from the machine, so the settings do not tell them.
#pragma once

#include "actors/parts/part.hpp"
#include "storage/store/memory_plan.hpp"

namespace troupe::apps {

/// Writes them to the log, and sets their metrics.
/// @pre `in.loops` is not null.
void show_effective_sizes(const parts::environment& in, const storage::memory_plan& plan);

} // namespace troupe::apps
