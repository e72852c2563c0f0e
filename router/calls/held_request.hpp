/// Lets a request to a shard wait while its service is held (`service_runtime::hold`).
#pragma once

#include "router/calls/service.hpp"
#include "router/data/messages.hpp"

#include <chrono>
#include <utility>

namespace troupe::router {

/// Passes `x` to `ask` after a pause, or fails it when its time is over.
template <class Request>
void try_later(
  service_runtime& runtime, void (service_runtime::*ask)(Request, rows_answered),
  Request x, rows_answered done) {
  constexpr auto pause = duration{std::chrono::milliseconds{50}};
  x.time_left -= pause;
  runtime.after(pause, [&runtime, ask, x = std::move(x), done = std::move(done)] {
    if (x.time_left > duration::zero())
      (runtime.*ask)(x, done);
    else
      done(fail(
        ec::unreachable, "the service waits for the catalog, to check its stored types"));
  });
}

} // namespace troupe::router
