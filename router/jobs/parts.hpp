/// The part of a node that this folder has.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::jobs {

/// Runs jobs at their times. Publishes `jobs_actor`.
[[nodiscard]] parts::part jobs_part();

} // namespace troupe::jobs
