/// The keeper's actions of the shell command `sql`.
#pragma once

#include "router/sql/keeper/action.hpp"

#include <functional>
#include <string>
#include <vector>

namespace troupe::sql {

[[nodiscard]] std::vector<action> keeper_actions();

/// Calls `done` with a sentence for each job that has stopped. With none, if the keeper does
/// not answer.
void ask_stopped_sql_jobs(
  const parts::rpc_context& in, std::function<void(std::vector<std::string>)> done);

} // namespace troupe::sql
