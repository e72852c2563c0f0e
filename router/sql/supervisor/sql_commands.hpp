/// The shell command `sql`.
#pragma once

#include "actors/parts/command.hpp"

namespace troupe::apps {

[[nodiscard]] parts::command sql_command();

} // namespace troupe::apps
