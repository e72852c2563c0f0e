/// Turns the requests of a Redis pipeline into calls to shards.
#pragma once

#include "router/data/call_order.hpp"
#include "router/redis/port/pipeline.hpp"

#include <cstddef>

namespace troupe::router::redis {

/// Moves the command and the keys of `x` into a call. A write has no request id yet.
[[nodiscard]] data_call
take_call(pipeline_request& x, const resp_port_config& config, time_point now);

/// Returns the terms for `out.requests[index]`, which `pipeline` has just made.
[[nodiscard]] order_terms order_terms_of(
  const pipeline_output& out, std::size_t index, const resp_pipeline& pipeline);

} // namespace troupe::router::redis
