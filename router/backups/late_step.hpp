/// Lets the simulator delay a step of an admin rpc, as a slow link or a busy node would.
#pragma once

#include "actors/engine/in_worker.hpp"
#include "actors/parts/part.hpp"
#include "actors/parts/rpc.hpp"

#include <utility>

namespace troupe::router {

/// Runs `step` in the admin actor after `delay`, a result of `buggify_delay`. Zero runs it at once.
template <class Step>
void run_late(const parts::rpc_context& in, duration delay, Step step) {
  if (delay == duration{})
    return step();
  in.node->context.clock->schedule(
    in.self->ctrl(), delay, caf::make_message(actors::continuation{std::move(step)}));
}

} // namespace troupe::router
