/// The shell command `front`.
#pragma once

#include "actors/parts/command.hpp"

namespace troupe::apps {

[[nodiscard]] parts::command front_command();

} // namespace troupe::apps
