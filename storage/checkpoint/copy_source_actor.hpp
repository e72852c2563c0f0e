/// Makes snapshots (*copies*) of this node's stores (the databases of its replicas) for other nodes
/// and for backups, and sends them piece by piece. Also computes digests, which take as long.
///
/// Each other node has at most one copy of a store, and all backups together have a few. A copy is
/// removed when the receiver has it, or after `keep_for` without a request. If it cannot be made or
/// read, only its receiver is told. The actor blocks on the disk, so production spawns it detached.
#pragma once

#include "actors/base/disk.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "storage/model/copy_protocol.hpp"
#include "storage/replica/messages.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::storage {

/// The name under which other nodes address the actor.
inline constexpr auto copy_source_name = "shards/copies";

/// Registers a replica's store as the source of its shard's copies. Replaces an earlier one.
struct serve_copies {
  shard_id shard;
  std::string directory; ///< The directory of the replica.
  std::shared_ptr<store> rows;
  replica_actor replica;
};

/// Asks to run `digest` (from `store::digest_of_now`), which hashes `rows` to compare replicas.
struct digest_job {
  std::shared_ptr<const store> rows;
  std::function<std::uint64_t()> digest;
};

/// Asks for the directory of a backup's copy. Like each request, it restarts `keep_for`.
struct locate_copy {
  shard_id shard;
  std::uint64_t copy = 0; ///< The id that the backup chose in its `copy_query`.
};

struct located_copy {
  std::string path; ///< For the operating system.
};

using copy_source_actor = caf::typed_actor<
  // From the replicas of this node.
  caf::reacts_to<serve_copies>,
  // From the shards actor: a replica has ended.
  caf::reacts_to<forget_replica>,
  // From other nodes. The fetcher of the sender is sent a `copy_answer`.
  caf::reacts_to<cluster::peer_identity, copy_query>,
  // For backups.
  caf::replies_to<copy_query>::with<copy_answer>,
  // For a backup that this node uploads. Fails with ec::not_found if the copy is gone.
  caf::replies_to<locate_copy>::with<located_copy>,
  // From a replica.
  caf::replies_to<digest_job>::with<rows_digest>,
  // Private: the actor's timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

/// What the actor works with. What is pointed to must outlive it.
struct copy_source_environment {
  const actors::actor_context* context = nullptr;
  disk* files = nullptr;
  note_sender links; ///< Sends messages to other nodes.

  /// A copy that nobody has asked for for so long is removed. Larger: a receiver whose link
  /// was broken for longer can continue. Smaller: the disk space is freed sooner.
  duration keep_for = std::chrono::minutes{1};
};

class copy_source_state {
public:
  static inline constexpr const char* name = "copy-source";
  using pointer = copy_source_actor::stateful_pointer<copy_source_state>;

  explicit copy_source_state(pointer self) : self_{self} {}

  void start(copy_source_environment environment) { in_ = std::move(environment); }

  void on(serve_copies& x) { stores_.insert_or_assign(x.shard, std::move(x)); }
  void on(const forget_replica& x);
  void on(const cluster::peer_identity& from, const copy_query& x);
  caf::result<copy_answer> on(const copy_query& x);
  caf::result<located_copy> on(const locate_copy& x);
  void tick(std::uint64_t number);

private:
  struct made_copy {
    std::uint64_t number = 0;
    std::string path;
    std::string system_path;
    copy_list list;
    std::optional<lsn> log_base; ///< Of the replica, when the copy was first listed.
    time_point asked_at;
  };

  struct receiver {
    shard_id shard;
    node_id node{};           ///< None: a backup.
    std::uint64_t backup = 0; ///< The number of its copy.

    friend auto operator<=>(const receiver&, const receiver&) = default;
  };

  /// A request, and where its answer goes.
  struct asked_copy {
    receiver by;
    std::uint64_t copy = 0;
    std::function<void(copy_answer)> to;

    template <class What>
    void answer(What what) const {
      to({by.shard, copy, std::move(what)});
    }
  };

  void take(const asked_copy& in, const copy_query& x);
  void on(const asked_copy& in, const copy_wanted& x);
  void on(const asked_copy& in, const piece_wanted& x);
  void on(const asked_copy& in, const copy_done& x);

  /// Returns the copy that `in` asks to renew; null if it is no renewal.
  [[nodiscard]] made_copy* renewed_by(const asked_copy& in);
  void renew(const asked_copy& in);
  void make_and_list(const asked_copy& in);
  [[nodiscard]] error make(made_copy& copy, const serve_copies& from);
  /// Adds the epoch of the replica to the list, and sends it.
  void send_list(const asked_copy& in);
  [[nodiscard]] expected<copy_piece>
  read(const made_copy& from, const piece_wanted& x) const;
  /// Returns null if the copy does not exist any more.
  [[nodiscard]] made_copy* find(const asked_copy& in);
  void remove(const receiver& of);
  void make_room_for_backup(shard_id shard);
  void plan_removal();

  pointer self_;
  copy_source_environment in_;
  std::map<shard_id, serve_copies> stores_;
  std::map<receiver, made_copy> copies_;
  actors::wake_timer alarm_;
};

/// Returns the actor's behavior; pass it to `spawn`.
copy_source_actor::behavior_type make_copy_source(
  copy_source_actor::stateful_pointer<copy_source_state> self,
  copy_source_environment environment);

} // namespace troupe::storage

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::serve_copies)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::digest_job)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::locate_copy)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::located_copy)
