/// The part of a node that runs scheduled jobs, and its shell command `jobs`.
#pragma once

#include "actors/parts/command.hpp"
#include "actors/parts/part.hpp"

namespace troupe::jobs {

/// Runs jobs at their times. Publishes `jobs_actor`.
[[nodiscard]] parts::part jobs_part();

[[nodiscard]] parts::command jobs_command();

/// The names of jobs, for completion.
[[nodiscard]] parts::name_source job_names();

} // namespace troupe::jobs
