/// Lists and replays the *lost records* of this node's replicas: writes that a failover has cut
/// from the log, and that were saved in `lost+found` (`storage/log/lost_records.hpp`).
/// The actor reads from the disk, so production gives it a thread. It does one replay at a time. A
/// record is deleted once its content is written again, so a failed replay can be repeated.
#pragma once

#include "actors/engine/behavior.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/data/lost_replay.hpp"
#include "storage/log/lost_records.hpp"
#include "storage/shards/damage_alarm.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

namespace troupe::router {

/// List the lost records of a shard, or of all shards.
struct list_lost {
  std::optional<shard_id> shard;
  std::size_t read_max = 0; ///< The most records to return of each range.
};

struct lost_records {
  storage::lost_range range; ///< Consecutive log records that one shard has lost.
  std::vector<storage::record_ptr> records;
};

struct lost_found {
  std::vector<lost_records> ranges; ///< The oldest first.
};

/// Write the content of a shard's lost records again.
struct replay_lost {
  shard_id shard;
};

struct lost_replayed {
  std::uint64_t written = 0; ///< Records that were written again.
  std::uint64_t changed = 0; ///< Skipped, because their rows have changed since.
};

/// End the alert about the lost records of a shard, or of all shards.
struct dismiss_lost {
  std::optional<shard_id> shard;
};

using lost_records_actor = caf::typed_actor<
  // Fails with ec::corrupt or ec::system if the records cannot be read.
  caf::replies_to<list_lost>::with<lost_found>,
  // Answers with the number of records that were not dismissed before. Fails with ec::system.
  caf::replies_to<dismiss_lost>::with<std::uint64_t>,
  // Fails with ec::busy while there is another replay, and as writes do.
  caf::replies_to<replay_lost>::with<lost_replayed>>;

class lost_records_state {
public:
  static inline constexpr const char* name = "lost-records";
  using pointer = lost_records_actor::stateful_pointer<lost_records_state>;

  explicit lost_records_state(pointer self) : self_{self} {}

  void start(
    disk* files, std::string shards_directory, data_client_actor data,
    std::shared_ptr<storage::damage_alarm> alarm);

  expected<std::uint64_t> on(const dismiss_lost& x);
  caf::result<lost_found> on(const list_lost& x);
  caf::result<lost_replayed> on(const replay_lost& x);

private:
  struct replay {
    caf::typed_response_promise<lost_replayed> promise;
    std::vector<storage::lost_range> left; // The next one is the last.
    lost_replay core{lsn{}};
    storage::lost_range begun; // The latest range that `core` has seen.
    // Some of the range. The next one is the last.
    std::vector<storage::record_ptr> records;
    lsn next; // The first record after `records`.
    shard_id shard;
    lost_replayed result;
    std::vector<std::optional<storage::row>> rows; // The next record's present rows.
  };

  void go_on();
  [[nodiscard]] error read_more();
  void read_versions();
  void write();
  void finish_record(bool written, std::uint64_t version);
  void end(error why);

  pointer self_;
  disk* files_ = nullptr;
  std::string shards_directory_;
  data_client_actor data_;
  std::shared_ptr<storage::damage_alarm> alarm_;
  std::optional<replay> now_;
};

/// Returns the behavior. `alarm` alerts operators to lost records. @pre pointers outlive the actor.
lost_records_actor::behavior_type make_lost_records(
  lost_records_actor::stateful_pointer<lost_records_state> self,
  const actors::actor_context* context, disk* files, std::string shards_directory,
  data_client_actor data, std::shared_ptr<storage::damage_alarm> alarm);

} // namespace troupe::router

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::list_lost)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::lost_found)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::replay_lost)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::lost_replayed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::dismiss_lost)
