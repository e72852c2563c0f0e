/// The keeper's actions of the shell command `sql`.
#pragma once

#include "router/sql/keeper/action.hpp"

#include <functional>
#include <string>
#include <vector>

namespace troupe::router {

[[nodiscard]] std::vector<sql_action> sql_keeper_actions();

/// Calls `done` with a sentence for each job that has stopped. With none, if the keeper does
/// not answer.
void ask_stopped_sql_jobs(
  const parts::asked& in, std::function<void(std::vector<std::string>)> done);

} // namespace troupe::router
