/// Lets an actor run a long computation on one of the node's worker threads.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/engine/workers.hpp"

#include <functional>
#include <memory>
#include <utility>

#include <caf/allowed_unsafe_message_type.hpp>

namespace troupe::actors {

/// A message whose receiver calls `run`. The default handlers of every actor accept it.
struct continuation {
  std::function<void()> run;
};

/// Like `in_worker` below, without a result. If the queue is full or stopped, only `then` runs.
void run_in_worker(
  caf::scheduled_actor* self, const actor_context& context, work_kind kind,
  std::function<void()> work, std::function<void()> then);

/// Runs `work` in the thread pool for `kind`, and later `then` in the actor `self`, with an
/// `expected<T>`: the result, or ec::busy if the pool refuses. An exception of `work` ends the
/// actor. In simulations, `work` runs at once.
/// @pre `work` owns all that it uses, because the actor may end meanwhile.
template <class T, class Work, class Then>
void in_worker(
  caf::scheduled_actor* self, const actor_context& context, work_kind kind, Work work,
  Then then) {
  const auto result = std::make_shared<expected<T>>(
    fail(ec::busy, "too much long work waits on this node; try again"));
  run_in_worker(
    self, context, kind, [result, work = std::move(work)] { *result = work(); },
    [result, then = std::move(then)]() mutable { then(std::move(*result)); });
}

} // namespace troupe::actors

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::continuation)
