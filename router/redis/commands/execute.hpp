/// Executes one command of an evaluation. Transactions and scripts call it for each of theirs.
#pragma once

#include "router/redis/commands/data_command.hpp"
#include "router/redis/values/live_rows.hpp"

#include <string>

namespace troupe::router {

/// Appends the reply to `out`.
/// @pre the keys of `x` belong to the slot of `rows`.
void execute_on(
  live_rows& rows, const data_command& x, const string_evaluator_config& limits,
  std::string& out);

} // namespace troupe::router
