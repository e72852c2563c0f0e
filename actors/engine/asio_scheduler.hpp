/// Replaces the scheduler of CAF (the C++ Actor Framework), so that actors and their timers run on
/// troupe's Asio event loops instead of CAF's own threads.
/// Source: `scheduler::coordinator` and `detail::thread_safe_actor_clock` of CAF 0.17.6.
#pragma once

#include "actors/engine/asio_loop.hpp"

#include <caf/actor_system_config.hpp>

namespace troupe::actors {

/// Makes the actor system of `config` run its actors on `loops`, which must outlive it.
void run_on(event_loops& loops, caf::actor_system_config& config);

} // namespace troupe::actors
