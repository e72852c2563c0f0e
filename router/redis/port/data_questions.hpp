/// Redis commands for the shell and the HTTP API.
#pragma once

#include "actors/parts/command.hpp"
#include "actors/parts/question.hpp"

#include <vector>

namespace troupe::router {

[[nodiscard]] parts::question data_question();

/// Returns `get`, `set` and `del`.
[[nodiscard]] std::vector<parts::command> data_shell_commands();

} // namespace troupe::router
