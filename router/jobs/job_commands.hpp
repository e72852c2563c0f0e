/// The shell command `jobs`.
#pragma once

#include "actors/parts/command.hpp"

namespace troupe::jobs {

[[nodiscard]] parts::command jobs_command();

/// The names of jobs, for completion.
[[nodiscard]] parts::name_source job_names();

} // namespace troupe::jobs
