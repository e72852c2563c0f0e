/// Decides which replicas a node must create or remove.
///
/// It compares what the catalog (the cluster's metadata shard) assigns to the node with what the
/// node has, and returns the next step. So neither the order of reports nor a crash matters.
///
/// - A node has at most one replica of a shard.
/// - The node creates each replica that is assigned to it, once. What it has removed, it
///   never creates again.
/// - A replica is removed when the shard has removed it (`was_removed`). A damaged one goes
///   when the shard has added another one on this node. So there is a majority without it,
///   and its files cannot be the last ones.
///
/// Does no I/O and is not thread-safe. Cost: a step O(shards).
#pragma once

#include "storage/catalog/placement.hpp"
#include "storage/model/storage_wire.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <variant>
#include <vector>

namespace troupe::storage {

class replica_reconciler {
public:
  struct creation {
    log_key which;                ///< The ids of shard and replica.
    std::optional<founding> with; ///< A new shard's first state. None: the shard exists.

    friend bool operator==(const creation&, const creation&) = default;
  };
  struct removal {
    log_key which;

    friend bool operator==(const removal&, const removal&) = default;
  };
  using step = std::variant<creation, removal>;

  /// `known` lists the replicas that the node has created or removed, from its file REPLICAS.
  replica_reconciler(const node_id& self, const std::vector<replica_entry>& known);

  /// Reports on which nodes the catalog wants a shard's replicas. Earlier versions are ignored.
  void placed(placement x, std::uint64_t version);

  /// Reports what a shard's master (Raft's leader) has announced, such as the current members.
  void heard(const shard_role_entry& x);

  /// Reports that the node has this replica. `damaged`: the replica is out of service.
  void opened(const log_key& which, bool damaged);

  /// Reports the end of the replica's log. Until the first call, the log counts as empty.
  void reached(const log_key& which, const position& end);

  void removed(const log_key& which);

  /// Returns what to do now; none if the node has what it should have. Report a creation
  /// with `opened`, and a removal with `removed`.
  [[nodiscard]] std::optional<step> next() const;

  /// Returns the replica that is assigned to this node, but was removed from it. The shard
  /// must replace it. None usually.
  [[nodiscard]] std::optional<replica_id> missing(shard_id shard) const;

  /// Returns the members that a shard should have; null while the catalog's entry is unknown.
  [[nodiscard]] const wanted_members* wanted(shard_id shard) const;

private:
  struct local {
    replica_id replica;
    bool damaged = false;
    position end;
  };
  struct shard_info {
    std::optional<founding> with;
    wanted_members wanted;
    std::optional<shard_role_entry> master; // The latest one that lists members.
    std::optional<local> here;
  };

  [[nodiscard]] const member* own(const shard_info& x) const;
  [[nodiscard]] bool must_go(const shard_info& x) const;
  [[nodiscard]] std::optional<log_key> abandoned() const;

  node_id self_;
  std::map<shard_id, shard_info> shards_;
  std::set<log_key> removed_;
  std::set<log_key> unfinished_; // Their creation was interrupted.
};

} // namespace troupe::storage
