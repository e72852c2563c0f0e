/// The shell command `sql`.
#pragma once

#include "actors/parts/command.hpp"

namespace troupe::sql {

[[nodiscard]] parts::command sql_command();

} // namespace troupe::sql
