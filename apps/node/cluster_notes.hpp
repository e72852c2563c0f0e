/// What the command `status` says about the cluster, below the facts about the node.
#pragma once

#include "actors/parts/command.hpp"

namespace troupe::apps {

/// Adds to `result` what does not work, moves or waits in the cluster, and passes it to
/// `done`. Waits for other nodes as the command `shards` does.
void show_with_cluster(
  const parts::rpc_context& in, parts::shown result,
  const parts::receiver<parts::shown>& done);

} // namespace troupe::apps
