/// The admin rpcs for backups and restores, and what their handlers share.
#pragma once

#include "actors/parts/command.hpp"
#include "actors/parts/rpc.hpp"
#include "router/data/catalog_access.hpp"
#include "router/data/data_client_actor.hpp"

#include <string>
#include <vector>

namespace troupe::router {

/// A separate data client for restores. The node's shared client delays all requests to a shard
/// that has refused one, and a shard that is closed for a restore refuses all other requests.
struct restore_client {
  data_client_actor actor;
};

[[nodiscard]] std::vector<parts::rpc> cut_rpcs(); ///< Consistent snapshots of shards.
[[nodiscard]] std::vector<parts::rpc> restore_rpcs();
[[nodiscard]] std::vector<parts::rpc> schedule_rpcs(); ///< Scheduled backups.

/// Returns the id of the cluster key (the members' shared secret) in use. Empty: there is none.
[[nodiscard]] std::string cluster_key_id(const parts::environment& node);

/// Lets the node check the files of its replica soon. A damaged replica is replaced.
void scrub_soon(const parts::environment& node, shard_id shard);

/// Returns a client of the catalog (metadata shard) via `restore_client`. Writes await a majority.
[[nodiscard]] inline catalog_access
catalog_for_backups(const parts::rpc_context& in, duration timeout) {
  return catalog_access{
    in.self, in.get<restore_client>().actor, timeout, parts::not_joined()}
    .with_quorum();
}

} // namespace troupe::router
