/// Lowers the thread priority of actors whose bursts would delay event loops and log writes.
#pragma once

#include "actors/base/posix_thread.hpp"

#include <caf/abstract_actor.hpp>

namespace troupe::storage {

/// Call it when the actor `self` starts. Has no effect unless the actor has a thread of its own.
inline void run_in_background(const caf::abstract_actor& self) {
  if (self.getf(caf::abstract_actor::is_detached_flag))
    troupe::run_in_background();
}

} // namespace troupe::storage
