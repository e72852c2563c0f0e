/// Declares the part (pluggable component of a node) for scheduled jobs, and its shell command.
#pragma once

#include "actors/parts/command.hpp"
#include "actors/parts/part.hpp"

namespace troupe::jobs {

/// Runs jobs at their times. Makes the `jobs_actor` available to the other parts.
[[nodiscard]] parts::part jobs_part();

[[nodiscard]] parts::command jobs_command(); ///< `jobs` in the operator's shell.

/// Supplies the names of jobs for the shell's tab completion.
[[nodiscard]] parts::name_source job_names();

} // namespace troupe::jobs
