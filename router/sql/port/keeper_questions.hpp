/// Takes the port's questions to the keeper of sharded databases.
#pragma once

#include "actors/parts/part.hpp"
#include "router/sql/port/keeper_messages.hpp"

#include <functional>

namespace troupe::router {

/// Calls `done` once, on any thread.
void ask_sql_keeper(
  const parts::environment& in, const sql_keeper_question& x,
  std::function<void(sql_keeper_reply)> done);

} // namespace troupe::router
