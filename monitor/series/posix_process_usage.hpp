/// Measures the CPU time and resident memory of this process, for the node's metrics.
#pragma once

#include "monitor/series/recorder.hpp"

namespace troupe::monitor {

/// Reads getrusage and /proc/self/statm, in some microseconds. Unavailable values are 0.
[[nodiscard]] process_usage read_process_usage();

} // namespace troupe::monitor
