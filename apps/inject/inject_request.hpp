/// Parses the shell command `inject KIND TARGET [VALUE]`, which causes test faults in running
/// nodes, and derives the fault for each node. A target is `n1` (all connections of a node, or its
/// disk or process), `n1:n2,n3` (the connections from n1 to these nodes), or, for a partition,
/// `n1,n2/n3` (groups that cannot reach each other; a single group is cut off from all others).
#pragma once

#include "actors/parts/command.hpp"
#include "apps/inject/injected_fault.hpp"

#include <string>
#include <vector>

namespace troupe::apps {

struct inject_request {
  injected_fault what; ///< Kind and values. Its `peers` are empty until `spread`.
  /// The groups of a partition. For other faults, one group with the affected node.
  std::vector<std::vector<node_name>> groups;
  std::vector<node_name> peers; ///< The names after the colon.
};

/// The fault to inject into one node.
struct node_fault {
  node_name node;
  injected_fault what;
};

/// Reads the arguments of `inject`, with `--for` and `--jitter`. Fails with ec::invalid_argument.
[[nodiscard]] expected<inject_request> read_inject_request(const parts::invocation& call);

/// Returns the faults to inject into each node of a cluster with these `members`. Fails
/// with ec::not_found, naming an unknown node, and with ec::invalid_argument when a
/// partition would separate no nodes.
[[nodiscard]] expected<std::vector<node_fault>>
spread(const inject_request& request, const std::vector<node_name>& members);

/// The target of a fault that was injected into `node`, in the form that `inject` accepts.
[[nodiscard]] std::string target_of(const node_name& node, const injected_fault& fault);

} // namespace troupe::apps
