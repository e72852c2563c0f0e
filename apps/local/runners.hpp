/// Finds the processes that run the nodes of a cluster on this machine.
#pragma once

#include "actors/os/process.hpp"
#include "apps/local/layout.hpp"

#include <cstddef>
#include <vector>

#include <sys/types.h>

namespace troupe::apps {

/// The process id of each node, or 0 when the node is not running. A node is running when
/// its data directory is locked, or when a process was started for it that has not taken
/// the lock yet. Waits for processes that were just killed.
[[nodiscard]] std::vector<pid_t> runners_of(const std::vector<local_node>& nodes);

struct node_process {
  std::size_t node; ///< Index in the list that was passed.
  actors::process what;
};

/// All processes of all nodes: those that hold the lock of a data directory, and those
/// that were started with a node's config file. A node may have several, because the
/// children of a script have the same arguments as the script. Each process was checked
/// after it was opened, so a reused process id is not mistaken for a node.
[[nodiscard]] std::vector<node_process>
processes_of(const std::vector<local_node>& nodes);

} // namespace troupe::apps
