/// Executes one command of an evaluation. Transactions and scripts call it for each of theirs.
#pragma once

#include "router/redis/commands/data_command.hpp"
#include "router/redis/values/live_rows.hpp"

#include <string>

namespace troupe::router::redis {

/// Returns the error -OOM if the command has the flag `denyoom`, and its database is full; else
/// nothing. `execute_on` checks that until a command of the evaluation has written, as Redis does
/// for scripts. A transaction must check all its commands before it begins.
[[nodiscard]] std::string
refusal_if_full(const live_rows& rows, const command_spec& spec);

/// Appends the reply to `out`.
/// @pre the keys of `x` belong to the slot of `rows`.
void execute_on(
  live_rows& rows, const data_command& x, const string_evaluator_config& limits,
  std::string& out);

/// A command may parse or sort all its arguments before it uses a row.
inline void announce_arguments(const data_command& x, live_rows& rows) {
  if (x.arguments.size() > 1'000)
    rows.add_work(64 * x.arguments.size());
}

} // namespace troupe::router::redis
