/// Implements the test fault `pause`: suspends this process, as if its machine were stuck.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/time.hpp"

namespace troupe::apps {

/// Suspends all threads for `length`, or until a SIGCONT. Fails with ec::system if it cannot.
[[nodiscard]] error pause_process(duration length);

} // namespace troupe::apps
