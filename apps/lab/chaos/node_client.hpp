/// The admin RPCs that the fault test `troupe chaos` calls on a node, from outside the cluster.
/// Injected faults never disturb these connections: a node answers while it is cut off from the
/// other nodes. Calls block, each at most for a deadline. Used by one thread.
#pragma once

#include "apps/inject/injected_fault.hpp"
#include "apps/lab/plan/workload.hpp"
#include "apps/local/layout.hpp"
#include "cluster/membership/admin.pb.h"
#include "monitor/alerts/alerts.pb.h"
#include "storage/model/record.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace troupe::apps {
class connection;
} // namespace troupe::apps

namespace troupe::lab {

/// A shard, as the node that was asked sees it.
struct seen_shard {
  std::uint64_t number = 0;
  std::string master; ///< The name of its node; empty while none is known.
  std::vector<storage::slot_range> slots; ///< The hash slots that it owns.
};

class node_client {
public:
  node_client();
  ~node_client();

  /// Connects to `node` instead of the previous one. Call it first. Fails with ec::unreachable.
  [[nodiscard]] error connect(const apps::local_node& node);

  /// Returns the node's lifecycle phase: "founding", "joining", "ready" or "leaving".
  [[nodiscard]] expected<std::string> phase();

  [[nodiscard]] expected<cluster::v1::MembersQuery::Reply> members();
  [[nodiscard]] expected<std::vector<seen_shard>> shards();
  [[nodiscard]] expected<troupe::alerts::v1::AlertsQuery::Reply> alerts();

  [[nodiscard]] error inject(const apps::injected_fault& x);

  /// Ends all injected faults of the node.
  [[nodiscard]] error heal();

  /// Calls a service through the node. Does not wait: `done` runs later, on another
  /// thread, and must not block.
  void
  call(const std::string& service, router::call_request what, router::call_ended done);

private:
  std::unique_ptr<apps::connection> client_;
};

/// Asks the first of `nodes` that answers for all shards. Fails with the last error.
[[nodiscard]] expected<std::vector<seen_shard>>
ask_shards(const std::vector<apps::local_node>& nodes);

} // namespace troupe::lab
