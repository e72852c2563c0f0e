/// The message interface of the actor that owns a node's shard replicas. A *master* is a shard's
/// Raft leader; the *registry* spreads placements and roles through the cluster.
#pragma once

#include "actors/base/ids.hpp"
#include "cluster/membership/messages.hpp"
#include "registry/messages.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/replica/messages.hpp"
#include "storage/shards/log_messages.hpp"
#include "storage/shards/outbox_actor.hpp"

#include <cstdint>
#include <map>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/type_id.hpp>
#include <caf/typed_actor.hpp>

CAF_ADD_ATOM(storage, troupe::storage::atom, list_shards, "listshards")
CAF_ADD_ATOM(storage, troupe::storage::atom, hand_over, "handover")
CAF_ADD_ATOM(storage, troupe::storage::atom, sweep, "sweep")

namespace troupe::storage {

/// Paths relative to the node's data directory.
inline constexpr auto shards_directory = "shards";
inline constexpr auto log_directory = "shards/log";

/// The replicas of a node.
struct node_replicas {
  std::vector<replica_status> replicas;
};

/// Private: retries publishing this shard's entry, which the registry has not accepted.
struct tell_again {
  shard_id shard;
};

using shards_actor = caf::typed_actor<
  // From the registry: *placements* (which nodes should hold a shard), and what masters announce.
  // Answered with the number of the push.
  caf::replies_to<registry::push>::with<std::uint64_t>,
  // Changes of the connections to other nodes, and of the cluster's membership.
  caf::reacts_to<cluster::link_news>, caf::reacts_to<cluster::member_news>,
  // From the replicas.
  caf::reacts_to<replica_news>,
  // From the log writer: a replica was created, or removed.
  caf::reacts_to<replica_created>, caf::reacts_to<replica_removed>,
  // Subscribes to the node's replicas.
  caf::reacts_to<subscribe_shards>,
  // Subscribes to the outboxes (stored, unsent messages) of the shards that this node leads.
  caf::reacts_to<subscribe_outbox>,
  // Transfers all leaderships within the given time, because the node is about to leave. Answers
  // when the node leads no shard. Fails with ec::unreachable when a shard finds no other master.
  caf::replies_to<atom::hand_over, duration>::with<caf::ok_atom>,
  // The replicas of this node.
  caf::replies_to<atom::list_shards>::with<node_replicas>,
  // Private: tells the registry of a replica again.
  caf::reacts_to<storage::tell_again>,
  // Private: creates or removes the next replica.
  caf::reacts_to<caf::tick_atom>,
  // Private: deletes the files of removed replicas.
  caf::reacts_to<atom::sweep>>;

/// How large the databases of this node's replicas are.
/// Measuring blocks on the disk, so `monitor/health` does it and shares the result within the node.
struct shard_sizes {
  std::map<shard_id, std::uint64_t> bytes;
};

} // namespace troupe::storage

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::node_replicas)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::tell_again)
