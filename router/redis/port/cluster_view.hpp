/// Presents troupe's shards and nodes as a Redis Cluster, for the CLUSTER commands and MOVED.
///
/// In Redis Cluster a node is either the master of some slots or a replica of one master.
/// A node of troupe holds replicas of many shards, and may be master of some and slave of
/// others. This view gives each node one role. A node that is master of any shard with
/// slots is shown as a master, with the slots of all its shards. Any other node is shown
/// as a replica of the master of its lowest shard. Ranges of slots name only those nodes
/// as replicas, because clients count masters that way.
///
/// A master that clients cannot reach is replaced by a node that forwards their commands. A node
/// with a port for cluster clients is shown with that port.
///
/// If clients want to read from slaves, each slave is shown as a node of its own. Its port is
/// that of its node plus `slave_port_offset`, and its id has the number of its shard.
/// Immutable. Make a new view for each `data_map` (the map of slots, shards and their nodes).
#pragma once

#include "router/data/map.hpp"
#include "router/redis/protocol/reply.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

/// A node's id for clients: the 32 hex digits of its uuid, followed by eight zeros.
[[nodiscard]] std::string shown_id(const node_id& x);

/// The id of a slave that is shown as a node of its own: that of its node, but with the
/// number of the shard at its end.
[[nodiscard]] std::string shown_slave_id(const node_id& node, shard_id shard);

/// Host and port of "host:port" or "[host]:port"; both empty if the text is neither.
struct shown_endpoint {
  std::string host;
  std::uint16_t port = 0;

  [[nodiscard]] bool empty() const { return port == 0; }
  friend bool operator==(const shown_endpoint&, const shown_endpoint&) = default;
};
[[nodiscard]] shown_endpoint split_endpoint(std::string_view text);

struct shown_node {
  node_id id;
  shown_endpoint resp;          ///< The address that Redis clients are given.
  std::uint16_t plain_port = 0; ///< The ordinary Redis port (`resp.advertise`).
  std::uint16_t link_port = 0;  ///< The port for traffic between nodes.
  bool present = false;         ///< If false, the node is shown as failed.
  bool speaks_resp3 = false;
  std::vector<storage::slot_range> slots; ///< The slots of a master: ascending, merged.
  std::optional<node_id> master;          ///< Only set for a replica.
  epoch at; ///< The highest election term of its shards; a replica has its master's.

  [[nodiscard]] bool is_replica() const { return master.has_value(); }
};

/// A slave, as a node of its own.
struct shown_slave {
  std::string id;
  shown_endpoint resp;
};

/// A shard whose master clients can reach.
struct shown_shard {
  shard_id shard;
  std::vector<storage::slot_range> slots; ///< Ascending; at least one.
  node_id master;
  std::vector<node_id> replicas;     ///< Its slaves that are not shown as masters.
  std::vector<shown_slave> slaves{}; ///< With a port offset, replaces `replicas`.
};

class cluster_view {
public:
  /// An offset of 0 shows no slave as a node of its own.
  cluster_view(
    data_map_ptr map, const node_id& self, std::uint32_t slave_port_offset = 0);

  [[nodiscard]] const data_map& map() const { return *map_; }
  [[nodiscard]] const node_id& self() const { return self_; }

  [[nodiscard]] const std::map<node_id, shown_node>& nodes() const { return nodes_; }
  [[nodiscard]] const std::vector<shown_shard>& shards() const { return shards_; }

  /// Returns null if the map does not know the node.
  [[nodiscard]] const shown_node* find(const node_id& node) const;

  /// Whether this node holds a replica of the slot's shard, as master or slave.
  [[nodiscard]] bool holds(slot in) const;

  /// Returns the client address of the slot's master. None if that is this node, or unknown.
  [[nodiscard]] std::optional<shown_endpoint> elsewhere(slot in) const;

  /// Whether a node of an earlier version is running.
  [[nodiscard]] bool has_node_without_resp3() const;

  /// The shards whose master this node is shown to be.
  [[nodiscard]] std::vector<shard_id> own_shards() const;

  /// Slots that belong to a shard, and those among them whose shard has a master.
  [[nodiscard]] std::size_t assigned_count() const { return assigned_count_; }
  [[nodiscard]] std::size_t served_count() const { return served_count_; }

  /// Nodes that are shown as masters.
  [[nodiscard]] std::size_t master_count() const;

  /// The lowest number of present slaves of any shard that has slots.
  [[nodiscard]] std::size_t slave_count() const;

private:
  void show_nodes();
  void show_masters();
  void show_replicas();
  void show_slaves(std::uint32_t port_offset);

  data_map_ptr map_;
  node_id self_;
  std::map<node_id, shown_node> nodes_;
  std::vector<shown_shard> shards_;
  std::size_t assigned_count_ = 0;
  std::size_t served_count_ = 0;
};

// Replies to the subcommands of CLUSTER, in the forms that redis-py, redis-cli and redis-benchmark
// read. Source: Redis 7.0, cluster.c.

/// One entry for each range of slots, with its master and replicas: [first, last, [host,
/// port, id, []] ...].
[[nodiscard]] std::string
cluster_slots_reply(const cluster_view& x, resp_version in = resp_version::two);

/// One entry for each node that is shown as a master, with its slots and replicas.
[[nodiscard]] std::string
cluster_shards_reply(const cluster_view& x, resp_version in = resp_version::two);

/// One line for each node.
[[nodiscard]] std::string
cluster_nodes_reply(const cluster_view& x, resp_version in = resp_version::two);

[[nodiscard]] std::string
cluster_info_reply(const cluster_view& x, resp_version in = resp_version::two);

/// `-MOVED slot host:port`
[[nodiscard]] std::string moved_reply(slot in, const shown_endpoint& to);

} // namespace troupe::router::redis
