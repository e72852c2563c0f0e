/// What `troupe::sessions` uses of its node.
#pragma once

#include "actors/parts/board.hpp"

namespace troupe::detail {

struct session_access {
  const parts::board* board = nullptr; ///< Has the actor of the sessions.
  bool simulated = false;
};

} // namespace troupe::detail
