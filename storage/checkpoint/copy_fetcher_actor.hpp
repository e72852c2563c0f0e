/// Fetches snapshots (*copies*) of other nodes' stores (a replica's database), one at a time, for
/// replicas that are too far behind to catch up from the log. An interrupted copy resumes from its
/// files on disk, even after a restart. A complete copy is checked and opened, and the replica
/// decides whether to use it. Replaced stores are removed when nobody uses them any more.
///
/// The actor blocks on the disk, so production spawns it detached. If the disk refuses a copy, for
/// example because it is full, the replica tries again later.
#pragma once

#include "actors/base/disk.hpp"
#include "actors/base/random.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "storage/checkpoint/copy_transfer.hpp"
#include "storage/checkpoint/incoming_copy.hpp"
#include "storage/model/disk_room.hpp"
#include "storage/model/store.hpp"
#include "storage/replica/messages.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::storage {

/// The name under which other nodes address the actor.
inline constexpr auto copy_fetcher_name = "shards/copying";

/// Fetch a copy of the store that `source` has of the shard. Replaces an earlier order for the
/// same shard. The replica is sent `copy_arrived` or `copy_failed`, and `copy_progress` before.
struct fetch_copy {
  shard_id shard;
  node_id source;
  std::string directory; ///< The directory of the replica.
  replica_actor to;
};

/// The source of the shard's `fetch_copy` is no longer its master.
struct source_deposed {
  shard_id shard;
};

/// Asks to delete `path`, the directory of a replaced store, once nobody refers to `what`.
struct retire_store {
  std::shared_ptr<const store> what;
  std::string path;
};

using copy_fetcher_actor = caf::typed_actor<
  // From the replicas of this node.
  caf::reacts_to<fetch_copy>, caf::reacts_to<source_deposed>,
  caf::reacts_to<retire_store>,
  // From the shards actor: a replica has ended.
  caf::reacts_to<forget_replica>,
  // From the sources of other nodes.
  caf::reacts_to<cluster::peer_identity, copy_answer>,
  // Private: the actor's timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

/// What the actor works with. What is pointed to must outlive it.
struct copy_fetcher_environment {
  const actors::actor_context* context = nullptr;
  disk* files = nullptr;
  note_sender links; ///< Sends messages to other nodes.
  store_opener open_store;
  copy_checker check_copy;            ///< Verifies a copy, and returns its log position.
  std::uint64_t bytes_per_second = 0; ///< The rate limit. Must be set.
  disk_room* room = nullptr;          ///< Checks for free disk space. May be null.
  std::size_t lane_window_bytes = 0;  ///< Of the bulk lane. 0: one piece at a time.
};

class copy_fetcher_state {
public:
  static inline constexpr const char* name = "copy-fetcher";
  using pointer = copy_fetcher_actor::stateful_pointer<copy_fetcher_state>;

  explicit copy_fetcher_state(pointer self) : self_{self} {}

  void start(copy_fetcher_environment environment, random_source random);

  void on(fetch_copy& x);
  void on(const source_deposed& x);
  void on(const forget_replica& x);
  void on(retire_store& x);
  void on(const cluster::peer_identity& from, const copy_answer& x);
  void tick(std::uint64_t number);

private:
  /// The copy that is being fetched.
  struct transfer {
    fetch_copy wanted;
    copy_transfer core;
    incoming_copy files;
    time_point told_at = time_point::min(); // When the replica was told how far it is.
    bool is_source_deposed = false;
  };

  /// A store that was replaced.
  struct retired_store {
    std::weak_ptr<const store> what;
    std::string path;
  };

  void begin_next();
  void perform(const copy_transfer::output& out);
  [[nodiscard]] error check_room(std::uint64_t bytes) const;
  [[nodiscard]] error take(const copy_answer& x);
  void tell_progress();
  void finish();
  /// Checks the complete copy, and opens it as a store.
  [[nodiscard]] expected<copy_arrived> open_copy();
  [[nodiscard]] expected<copy_arrived>
  open(const std::string& directory, store_number number) const;
  void give_up(const std::string& why, bool keeps_files);
  void remove_retired();
  void ask(const copy_query& x);
  [[nodiscard]] time_point now() const { return in_.context->clock->now(); }

  pointer self_;
  copy_fetcher_environment in_;
  std::optional<random_source> random_;
  std::deque<fetch_copy> waiting_;
  std::optional<transfer> under_way_;
  std::vector<retired_store> retired_;
  actors::wake_timer alarm_;
};

/// Returns the actor's behavior; pass it to `spawn`. `random` provides the ids of copies.
copy_fetcher_actor::behavior_type make_copy_fetcher(
  copy_fetcher_actor::stateful_pointer<copy_fetcher_state> self,
  copy_fetcher_environment environment, random_source random);

} // namespace troupe::storage

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::fetch_copy)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::source_deposed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::retire_store)
