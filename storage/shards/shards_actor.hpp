/// Owns this node's shard replicas. It starts the existing ones, creates and removes them as the
/// *catalog* (the cluster's metadata shard) says (`replica_reconciler`), and tells them which nodes
/// are suspected to be down. It announces in the cluster-wide *registry* which shards this node is
/// master (Raft leader) of.
///
/// A damaged replica is started in quarantine: it takes part in nothing, and its status says why.
/// The same happens when a replica's actor ends by a bug, because it must not be started again in
/// the same process (docs/internals/decisions/0008). The registry tells the master of the
/// catalog, which replaces the replica by one with another id. The node's other replicas continue.
///
/// This actor ends, and with it the node, when replicas fail too often, or when an actor that all
/// replicas share fails, for example after a disk error.
///
/// Opening a replica blocks, so in production this actor has a thread. Its children end with it.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/engine/directory.hpp"
#include "actors/engine/home.hpp"
#include "cluster/founding/founding.hpp"
#include "cluster/link/messages.hpp"
#include "cluster/membership/messages.hpp"
#include "registry/registry_actor.hpp"
#include "storage/catalog/catalog_feed_actor.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/replica/election_turns.hpp"
#include "storage/shards/applier_actor.hpp"
#include "storage/shards/beat_bundler_actor.hpp"
#include "storage/shards/log_writer_actor.hpp"
#include "storage/shards/mend_replica.hpp"
#include "storage/shards/messages.hpp"
#include "storage/shards/open_replica.hpp"
#include "storage/shards/outbox_actor.hpp"
#include "storage/shards/reluctance.hpp"
#include "storage/shards/replica_actor.hpp"
#include "storage/shards/replica_reconciler.hpp"
#include "storage/shards/row_loader_actor.hpp"
#include "storage/shards/scrubber_actor.hpp"
#include "storage/shards/storage_config.hpp"

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <caf/actor_cast.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

namespace troupe::storage {

/// What the actor needs from its node. Everything that is pointed to must outlive it.
struct shards_environment {
  const actors::actor_context* context = nullptr;
  actors::directory* directory = nullptr; ///< Registers actors by name.
  cluster::links_actor links;             ///< The connections to other nodes.
  cluster::membership_actor membership;
  registry::registry_actor registry;
  disk* files = nullptr;
  disk_room* room = nullptr;           ///< Tracks free disk space. May be null.
  store_opener open_store;             ///< Opens a replica's database.
  copy_checker check_copy;             ///< Verifies a snapshot of a database.
  std::size_t bulk_window_bytes = 0;   ///< Bounds the pieces of a snapshot under way.
  const evaluator* commands = nullptr; ///< Executes commands, except in the catalog.
  node_id self;
  troupe::incarnation incarnation;            ///< Counts the starts of the node.
  cluster::charter charter;                   ///< The cluster's founding settings.
  const actors::event_loops* loops = nullptr; ///< For the replicas; may be null.
  bool threads = true;                        ///< Whether blocking actors get threads.
  replica_observer* observer = nullptr;       ///< Sees all replicas; may be null.
  /// For simulations: the share of short commands that go to a worker thread.
  double long_ratio = 0;
  std::shared_ptr<damage_alarm> alarm;           ///< Alerts operators. May be null.
  std::shared_ptr<const reluctance> reluctant{}; ///< Reasons not to lead. May be null.
  /// Tells the journal why this node has become the master of a shard. May be empty.
  std::function<void(shard_id, epoch, const std::string& why)> note_master{};
};

class shards_state : public noncopyable {
public:
  static inline constexpr const char* name = "shards";
  using pointer = shards_actor::stateful_pointer<shards_state>;

  explicit shards_state(pointer self) : self_{self} {}

  /// Ends the actors that were started.
  ~shards_state();

  /// Fails if the disk does not allow the node to hold replicas.
  [[nodiscard]] error start(
    shards_environment environment, const storage_config& config, random_source random);

  std::uint64_t on(const registry::push& x);
  void on(const cluster::link_news& x);
  void on(const cluster::member_news& x);
  void on(const replica_news& x);
  void on(replica_created& x);
  void on(replica_removed& x);
  void on(const subscribe_shards& x);
  void on(const subscribe_outbox& x) { self_->send(outbox_, x); }
  void on(const storage::tell_again& x) { announce(x.shard); }
  void take_next_step(); ///< Creates or removes the next replica.
  void sweep();          ///< Deletes the files of removed replicas.
  void on(const caf::down_msg& x);
  caf::result<caf::ok_atom> hand_over(duration deadline); ///< Gives up all leaderships.
  caf::result<node_replicas> list();

private:
  struct local_replica {
    replica_id replica;
    replica_actor actor;
    std::shared_ptr<const replica_reader> reader;
    std::shared_ptr<const used_stores> stores;
    std::optional<replica_news> news; // The latest, for new listeners.
    bool from_earlier_start = false;  // It runs with files that this process has found.
  };

  /// The files of a removed replica, until nobody uses its stores any more.
  struct leftover {
    std::string directory;
    std::shared_ptr<const used_stores> stores;
  };

  using opened_replicas = std::map<shard_id, std::pair<identity, opened_replica>>;

  [[nodiscard]] identity identity_of(const log_key& x) const {
    return {in_.charter.cluster, x.shard, x.replica};
  }

  // shards_actor.cpp
  void start_helpers(node_log_ptr log);
  void start_copying();
  void suspect(const node_id& node);
  void warn_of_differences() const;
  void watch(const caf::strong_actor_ptr& x);
  void end_child(const caf::strong_actor_ptr& x);
  template <class Actor>
  Actor watched(Actor x) {
    watch(caf::actor_cast<caf::strong_actor_ptr>(x));
    return x;
  }

  // replicas.cpp: the replicas, from their creation to their end.

  /// Opens the replicas that the node has. The log must not be in use yet.
  [[nodiscard]] error open_existing(const node_log_ptr& log, opened_replicas& result);
  /// Creates the catalog's replica if the founding settings (charter) assign one to this node.
  [[nodiscard]] error found_catalog(const node_log_ptr& log, opened_replicas& result);
  void start_replica(const identity& who, opened_replica opened);
  [[nodiscard]] replica_config config_of(const identity& who);
  void pass_members(shard_id shard);
  void begin(const replica_reconciler::creation& x);
  void begin(const replica_reconciler::removal& x);
  void step_is_done();
  void end_replica(shard_id shard);
  void remove_files(const log_key& which);
  void forget(shard_id shard);
  void replica_ended(shard_id shard, const error& why);
  [[nodiscard]] bool ends_too_often(const error& why);
  void give_up(const std::string& what, error why);

  // replicas.cpp: damage that concerns all replicas.

  /// Reports what the log has lost, and acts on the files ACCEPT_LOSS and OLD_COPY.
  [[nodiscard]] error look_at_damage(const node_log_ptr& log);
  [[nodiscard]] error distrust_old_copy();
  [[nodiscard]] error mend(const node_log_ptr& log, const identity& who) const;
  /// Quarantines all replicas, because one has less than it has acknowledged.
  void distrust_disk(const replica_status& witness);

  // shards_actor.cpp: what the registry says, and what it is told.
  void take_placement(const registry::view_entry& x);
  void take_role(const registry::view_entry& x);
  void announce(shard_id shard);
  void tell_registry(
    shard_id shard, const std::string& entry, std::optional<byte_buffer> value);

  /// Spawns an actor that blocks on the disk.
  template <class... Arguments>
  auto spawn_waiting(Arguments&&... arguments) {
    auto& system = self_->system();
    return in_.threads
             ? system.template spawn<caf::detached>(std::forward<Arguments>(arguments)...)
             : system.spawn(std::forward<Arguments>(arguments)...);
  }

  pointer self_;
  shards_environment in_;
  storage_config config_;
  storage_genesis genesis_;
  std::optional<random_source> random_;
  std::shared_ptr<election_turns> turns_ = std::make_shared<election_turns>();
  flusher_actor flusher_;
  applier_actor applier_;
  std::vector<row_loader_actor> loaders_;
  std::map<caf::execution_unit*, load_taker> load_bundlers_; // One for each loop.
  log_writer_actor log_writer_;
  beat_bundler_actor beats_;
  outbox_actor outbox_;
  scrubber_actor scrubber_;
  copy_source_actor copies_;
  copy_fetcher_actor fetcher_;
  caf::strong_actor_ptr feed_; // The feed of the catalog; null without a replica of it.
  std::vector<caf::strong_actor_ptr> children_; // In the order of starting.
  std::map<shard_id, local_replica> replicas_;
  std::optional<replica_reconciler> reconciler_;
  bool stepping_ = false;           // A replica is being created or removed.
  std::optional<shard_id> leaving_; // Its replica was told to end.
  std::vector<leftover> leftovers_;
  std::set<std::string> told_;  // Names of this node's entries in the registry.
  std::deque<time_point> ends_; // Ends of replicas within `replica_ends_window`.
  std::map<caf::actor_addr, shard_listener> listeners_;
};

/// Spawn function. The actor ends with ec::system or ec::corrupt if the node's list of
/// replicas cannot be read or a replica cannot be created.
shards_actor::behavior_type make_shards(
  shards_actor::stateful_pointer<shards_state> self, shards_environment environment,
  const storage_config& config, random_source random);

} // namespace troupe::storage
