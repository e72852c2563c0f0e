/// Converts per-second request counts and latencies (shell command `live`) to and from Protobuf.
#pragma once

#include "actors/base/error.hpp"
#include "monitor/live/live.pb.h"
#include "monitor/live/seconds.hpp"

namespace troupe::monitor {

[[nodiscard]] v1::NodeSeconds to_wire(const node_seconds& x);

/// Validates and converts the figures that another node has sent. Fails with ec::malformed.
[[nodiscard]] expected<node_seconds> from_wire(const v1::NodeSeconds& x);

/// Returns one row of the command's reply: requests, errors, p50 and p99 of each protocol.
[[nodiscard]] v1::LiveRow live_row_of(unix_second time, const second_figures& x);

} // namespace troupe::monitor
