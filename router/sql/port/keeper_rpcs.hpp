/// Takes the port's questions to the keeper of sharded databases.
#pragma once

#include "actors/parts/part.hpp"
#include "router/sql/port/keeper_messages.hpp"

#include <functional>

namespace troupe::sql {

/// Calls `done` once, on any thread.
void ask_sql_keeper(
  const parts::environment& in, const keeper_query& x,
  std::function<void(keeper_reply)> done);

} // namespace troupe::sql
