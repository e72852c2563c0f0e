/// The logic of one node's service registry: key-value entries, replication and subscriptions.
///
/// Each *owner* (a node, or the *catalog*: metadata shard 0) writes its own entries. Every node has
/// a copy of all; an owner's highest version wins. A change reaches other nodes in two ways:
/// - Push: the writer sends it directly to the nodes that want it. Each node has an entry of
///   kind `consumer` for each pattern that a local subscriber wants; `subscribe` and
///   `unsubscribe` write and remove it. Consumer entries themselves are pushed only to the
///   owners of entries with the wanted name, who need them for their next push.
/// - Gossip: every `gossip_interval` a node exchanges versions with a random peer, and each
///   sends what the other lacks. This repairs lost pushes.
///
/// The caller (the registry actor) supplies events and time, and performs the output:
/// - A `send` is a `sync_message` for `heard` of that node's registry. It may get lost.
/// - A `push` is a message to a local subscriber, who confirms it with `acked`.
/// - A `probe` asks the links to connect to that node; `probed` takes the result.
/// - `owner_up`, `owner_down` and `owner_left` take membership's reports. Reports about this
///   node are ignored. The caller starts a `sync_with` every node that joins.
/// - Replicas of the catalog report committed changes with `catalog_changed`. After
///   ec::wrong_state they read the log from `version_of(owner_id::catalog())`, or use
///   `catalog_snapshot` if the log no longer contains that version.
/// - `tick` is due at `wake` of the latest output. Earlier and later calls are allowed.
/// - Before a node leaves, it writes that its providers drain, and calls `remind` until
///   `behind` is empty. At the end it calls `deregister_all`.
///
/// Does no I/O. Not thread-safe. Invariants: registry_invariants.cpp. Cost: O(log entries +
/// consumers) for a write, O(owners) for a digest, O(providers) for an owner's death.
/// Source: Scuttlebutt (van Renesse et al., 2008).
#pragma once

#include "actors/base/random.hpp"
#include "registry/owner_watch.hpp"
#include "registry/registry_config.hpp"
#include "registry/subscriptions.hpp"
#include "registry/sync.hpp"
#include "registry/table.hpp"
#include "registry/view.hpp"

#include <map>
#include <set>
#include <string_view>
#include <vector>

namespace troupe::registry {

class registry_core {
public:
  struct send {
    node_id to;
    sync_message what;
  };

  /// A message that a correct node with the same configuration does not send: log it.
  struct report {
    node_id peer; ///< The sender.
    owner_id owner;
    error why;
  };

  /// What the caller has to do, in this order.
  struct output {
    std::vector<send> sends;
    std::vector<push> pushes;
    std::vector<owner_watch::probe> probes;
    std::vector<report> reports;
    time_point wake; ///< Call `tick` then.
  };

  /// @param incarnation The count of this node's starts: higher than all earlier ones.
  /// @param seed for the random choice of peers.
  /// @pre `config.validate()` finds nothing, and `incarnation` is at least 1.
  registry_core(
    const registry_config& config, const node_id& self, troupe::incarnation incarnation,
    std::uint64_t seed, time_point now);

  // This node's entries.

  /// Writes an entry. Writing the present value changes nothing. Errors: see `table::put`.
  [[nodiscard]] expected<output>
  put(const entry_key& key, byte_buffer value, time_point now);
  /// Removes an entry. ec::not_found: there is none.
  [[nodiscard]] expected<output> erase(const entry_key& key, time_point now);
  [[nodiscard]] output deregister_all(time_point now); ///< Erases all own entries.

  // The catalog, from a replica of shard 0 on this node.

  /// All entries that shard 0 has changed in (from, to], oldest first. Known changes are
  /// ignored. ec::wrong_state: the registry's version of the catalog is before `from`.
  /// ec::busy and ec::too_large: a limit is exceeded. ec::malformed: see `check_shape`.
  [[nodiscard]] expected<output>
  catalog_changed(version from, version to, std::vector<entry> changes, time_point now);
  /// All entries of shard 0 at version `at`. Errors as above, except ec::wrong_state.
  [[nodiscard]] expected<output>
  catalog_snapshot(version at, std::vector<entry> entries, time_point now);

  // Other nodes.

  /// Handles a push or gossip message from the registry of `peer`.
  [[nodiscard]] output
  heard(const node_id& peer, const sync_message& message, time_point now);
  /// Exchanges versions with `peer`; each then sends what the other lacks.
  [[nodiscard]] output sync_with(const node_id& peer, time_point now);
  [[nodiscard]] output
  owner_up(const node_id& node, troupe::incarnation incarnation, time_point now);
  /// Hides the owner's entries, or marks them as unconfirmed (see `owner_watch`).
  [[nodiscard]] output
  owner_down(const node_id& node, troupe::incarnation incarnation, time_point now);
  /// Removes the owner's entries of this and of earlier incarnations.
  [[nodiscard]] output
  owner_left(const node_id& node, troupe::incarnation incarnation, time_point now);
  /// Reports whether a node that membership declared dead has answered a probe.
  [[nodiscard]] output probed(
    const node_id& node, troupe::incarnation incarnation, bool answered, time_point now);

  /// Sends our writes again to the nodes that are `behind(kind)`, and asks them to confirm.
  /// At most push_fanout_max nodes are reminded at a time.
  [[nodiscard]] output remind(entry_kind kind, time_point now);

  // Local subscribers.

  /// Adds a subscriber and pushes it a snapshot. Errors: see `subscriptions::add`.
  [[nodiscard]] expected<output>
  subscribe(subscriber_id id, const pattern& wanted, time_point now);
  /// Unknown subscribers are ignored.
  [[nodiscard]] output unsubscribe(subscriber_id id, time_point now);
  /// Confirms the pushes up to `number`. Fails for an unknown subscriber or push.
  [[nodiscard]] expected<output>
  acked(subscriber_id id, std::uint64_t number, time_point now);

  /// Runs the gossip, probes and cleanup that are due.
  [[nodiscard]] output tick(time_point now);

  // Reading.

  /// The entries of `name`, or of the whole kind if it is empty. Sorted by name, owner and
  /// instance.
  [[nodiscard]] std::vector<view_entry>
  lookup(entry_kind kind, std::string_view name) const {
    return view_.select(kind, name);
  }
  /// The nodes that want an entry of ours of this kind and have not confirmed our latest
  /// write.
  [[nodiscard]] std::set<node_id> behind(entry_kind kind) const;
  [[nodiscard]] version version_of(const owner_id& owner) const {
    return table_.current(owner);
  }
  [[nodiscard]] owner_state state_of(const node_id& node) const;
  [[nodiscard]] const table& state() const { return table_; }
  [[nodiscard]] digest whole_digest() const; ///< The version held of each owner.

  /// Cost: O(all entries).
  void check_invariants() const;

private:
  /// What a peer has of an owner whose writes this node pushes.
  struct progress {
    version sent;      ///< Sent to the peer; it may be lost.
    version confirmed; ///< Reported by the peer.
  };
  struct peer_progress {
    progress own;
    progress catalog;
  };
  /// The event that is being handled.
  struct turn {
    time_point now;
    output out;
    std::vector<view_change> changes;
  };

  [[nodiscard]] owner_id self() const { return owner_id{self_}; }
  [[nodiscard]] version next_own() const { return version_of(self()).next(); }
  [[nodiscard]] output finish(turn& t);

  // The view.
  [[nodiscard]] bool served(const owner_id& owner) const;
  [[nodiscard]] view_entry served_as(
    const owner_id& owner, const entry_key& key, const owner_table::record& x) const;
  void refresh(const owner_id& owner, const entry_key& key, turn& t);
  void refresh_owner(const owner_id& owner, turn& t);
  void refresh_owners(const std::vector<node_id>& nodes, turn& t);
  void collect(turn& t);
  [[nodiscard]] provider_census census() const;
  [[nodiscard]] expected<output> tell_catalog(const owner_delta& delta, time_point now);

  // Messages to and from other nodes.
  void gossip(turn& t);
  void push_directly(const owner_id& owner, const std::vector<entry_key>& keys, turn& t);
  void push_to(const node_id& peer, const owner_id& owner, bool ack, turn& t);
  /// Draws `count_max` of `peers`, if there are more.
  [[nodiscard]] std::vector<node_id>
  draw(std::vector<node_id> peers, std::size_t count_max);
  /// The nodes that want the entry pushed.
  [[nodiscard]] std::set<node_id> consumers_of(const entry_key& key) const;
  [[nodiscard]] verdict take_in(const node_id& peer, const owner_delta& delta, turn& t);
  void check_own(const node_id& peer, version claimed, turn& t);
  void answer(const node_id& peer, const digest& have, sync_message& reply);
  void ask_for_missing(const node_id& peer, const digest& have, digest& asks, turn& t);
  /// Null if it is not recorded: for writes of other nodes, and for peers that are dead.
  [[nodiscard]] progress* progress_of(const node_id& peer, const owner_id& owner);
  void note_progress(const node_id& peer, const digest& have);
  [[nodiscard]] bool left_by(const owner_id& owner, std::uint64_t era) const;
  [[nodiscard]] bool wanted(const owner_id& owner, version offered) const;
  [[nodiscard]] bool relayed(const owner_id& owner) const;

  registry_config config_;
  node_id self_;
  incarnation incarnation_;
  random_source random_;
  table table_;
  owner_watch watch_;
  view view_; // Follows from table_ and watch_.
  subscriptions subscriptions_;
  std::map<node_id, peer_progress> peers_;
  time_point next_gossip_;
  time_point next_collect_;
};

} // namespace troupe::registry
