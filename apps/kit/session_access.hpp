/// What `troupe::sessions` uses of its node.
#pragma once

#include "actors/parts/locator.hpp"

namespace troupe::detail {

struct session_access {
  const parts::locator* locator = nullptr; ///< Has the actor of the sessions.
  bool simulated = false;
};

} // namespace troupe::detail
