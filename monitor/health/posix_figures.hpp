/// Measures the CPU, memory, descriptor and disk usage of this process, for the node's metrics.
#pragma once

#include "actors/base/metrics.hpp"

#include <cstdint>
#include <string>

namespace troupe::monitor {

/// The metrics `process_*` that the client libraries of Prometheus have, ordered by name. Leaves
/// out what the operating system does not tell. Reads only /proc.
[[nodiscard]] metrics_snapshot process_metrics();

/// Returns the size of the database files in a shard replica's folder, or 0. Blocks on the disk.
[[nodiscard]] std::uint64_t database_bytes(const std::string& replica_folder);

} // namespace troupe::monitor
