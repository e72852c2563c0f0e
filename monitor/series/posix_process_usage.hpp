/// Measures what this process uses of its machine.
#pragma once

#include "monitor/series/recorder.hpp"

namespace troupe::monitor {

/// Returns zeros for what the operating system does not tell. Takes some microseconds.
[[nodiscard]] process_usage read_process_usage();

} // namespace troupe::monitor
