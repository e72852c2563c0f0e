/// Collects the state of the cluster, the machine and the logs as JSON (`document`) for the bug
/// report of `troupe report`. Whatever is unavailable becomes an object with the member `error`.
#pragma once

#include "actors/base/error.hpp"
#include "apps/report/privacy.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace troupe::apps::report {

using report_clock = std::chrono::steady_clock;

struct cluster_info {
  document nodes = document::array(); ///< Each node's answers to diagnostic commands.
  /// A sentence for each node that is missing or incomplete.
  std::vector<std::string> gaps;
  error why_unreached; ///< None if the first node has answered.
};

/// Queries the node at `address`, and all members that it knows. Blocks at most until `end`, plus
/// the time to close a connection.
[[nodiscard]] cluster_info
ask_cluster(const std::string& address, report_clock::time_point end);

/// Describes this machine's operating system, processor and memory.
[[nodiscard]] document info_of_machine();

/// These return the last lines, redacted, of a log file or of a systemd unit's journal.
[[nodiscard]] document log_of_file(const std::string& path);
[[nodiscard]] document
log_of_unit(const std::string& unit, std::chrono::nanoseconds deadline);

} // namespace troupe::apps::report
