/// Measures this process and its files.
#pragma once

#include "actors/base/metrics.hpp"

#include <cstdint>
#include <string>

namespace troupe::monitor {

/// The metrics `process_*` that the client libraries of Prometheus have, ordered by name. Leaves
/// out what the operating system does not tell. Reads only /proc.
[[nodiscard]] metrics_snapshot process_metrics();

/// The size of the databases in the folder of a replica; 0 if there are none. Waits for the disk.
[[nodiscard]] std::uint64_t database_bytes(const std::string& replica_folder);

} // namespace troupe::monitor
