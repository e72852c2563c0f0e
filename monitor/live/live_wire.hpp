/// Converts the per-second request figures of the command `live` to Protobuf, and back.
#pragma once

#include "actors/base/error.hpp"
#include "monitor/live/live.pb.h"
#include "monitor/live/seconds.hpp"

namespace troupe::monitor {

[[nodiscard]] v1::NodeSeconds to_wire(const node_seconds& x);

/// Fails with ec::malformed.
[[nodiscard]] expected<node_seconds> from_wire(const v1::NodeSeconds& x);

/// A second as people and programs get it.
[[nodiscard]] v1::LiveRow live_row_of(unix_second time, const second_figures& x);

} // namespace troupe::monitor
