/// `troupe up`: starts the nodes of a cluster on this machine. With `--rolling`, it replaces their
/// program node by node.
#pragma once

#include "apps/local/options.hpp"

#include <ostream>
#include <string>

namespace troupe::apps {

/// Starts the nodes of the cluster in `request.directory` that are not running. Returns when all
/// nodes are ready and see each other. The nodes keep running when this process ends. They run
/// `program`, unless the request or the directory names another one. Prints the running nodes to
/// `out`. Concurrent calls for one directory start nodes one after the other.
[[nodiscard]] error
up(const up_request& request, const std::string& program, std::ostream& out);

/// The absolute path of the program that this process runs.
[[nodiscard]] expected<std::string> own_program();

/// Performs a rolling upgrade: each node in turn finishes its calls, leaves, and restarts with
/// `request.program`. The next follows once the node is ready and has served for `request.watch`.
///
/// All replaced nodes get their former program back if a node is not ready within
/// `request.timeout`, if its error rate grows by more than 1 percentage point, if it lacks a
/// method that it provided before, or if the next node refuses to leave. Then it fails with
/// ec::wrong_state and the reason. Fails with ec::not_found when there is no cluster.
///
/// Holds the lock of the directory until it returns.
/// @pre `request.program` is set.
[[nodiscard]] error roll(const up_request& request, std::ostream& out);

} // namespace troupe::apps
