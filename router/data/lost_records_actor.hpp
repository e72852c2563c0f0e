/// Examines, lists and replays the *lost records* of this node's replicas: writes that a failover
/// has cut from the log, and that were saved in `lost+found` (`storage/log/lost_records.hpp`).
///
/// After each loss, and at its start, the actor *audits* the records: it tries to prove that nobody
/// misses them, and raises the alert for the rest. It reads from the disk, so production gives it a
/// thread. It does one replay at a time. A failed replay can be repeated.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/engine/directory.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/data/lost_replay.hpp"
#include "router/data/lost_witnesses.hpp"
#include "storage/shards/damage_alarm.hpp"
#include "storage/shards/log_messages.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router {

/// List the lost records of a shard, or of all shards.
struct list_lost {
  std::optional<shard_id> shard;
  std::size_t read_max = 0; ///< The most records to return of each range.
};

struct judged_record {
  storage::record_ptr what;
  lost_verdict verdict = lost_verdict::no_history;
};

struct lost_records {
  storage::lost_range range; ///< Consecutive log records that one shard has lost.
  std::vector<judged_record> records{};
};

struct lost_found {
  std::vector<lost_records> ranges; ///< The oldest first.
};

/// Write those lost records of a shard again for which that is provably safe.
struct replay_lost {
  shard_id shard;
};

struct lost_replayed {
  std::uint64_t written = 0;
  std::uint64_t kept_back = 0; ///< Not provably safe.
  std::uint64_t needless = 0;  ///< Nobody misses them.
  error why{};                 ///< Why the replay has ended early, if it has.
};

/// Write the lost records of a shard to files, as JSON.
struct export_lost {
  shard_id shard;
};

struct lost_exported {
  std::vector<std::string> paths; ///< Relative to the data directory.
};

/// End the alert about the lost records of a shard, or of all shards.
struct dismiss_lost {
  std::optional<shard_id> shard;
};

using lost_records_actor = caf::typed_actor<
  // These fail with ec::corrupt or ec::system if the records cannot be read.
  caf::replies_to<list_lost>::with<lost_found>,
  caf::replies_to<export_lost>::with<lost_exported>,
  // Answers with the number of records that were not dismissed before. Fails with ec::system.
  caf::replies_to<dismiss_lost>::with<std::uint64_t>,
  // Fails with ec::busy while there is another replay.
  caf::replies_to<replay_lost>::with<lost_replayed>,
  // From the log writer.
  caf::reacts_to<storage::records_listed>,
  // Private: records were lost, and the actor's timers.
  caf::reacts_to<caf::update_atom>, caf::reacts_to<caf::tick_atom, std::uint64_t>>;

using witnesses_heard = std::function<void(const std::vector<loss_witness>&)>;

/// The pointers must outlive the actor.
struct lost_records_environment {
  const actors::actor_context* context = nullptr;
  const actors::directory* names = nullptr;
  disk* files = nullptr;
  data_client_actor data;
  std::shared_ptr<storage::damage_alarm> alarm;
  /// Asks all nodes about a shard. The callback runs in the given actor, with those that answer.
  std::function<void(lost_records_actor::pointer, shard_id, witnesses_heard)>
    ask_witnesses;
};

class lost_records_keeper;

struct lost_records_state {
  static inline constexpr const char* name = "lost-records";
  std::shared_ptr<lost_records_keeper> keeper;
};

lost_records_actor::behavior_type make_lost_records(
  lost_records_actor::stateful_pointer<lost_records_state> self,
  lost_records_environment in);

} // namespace troupe::router

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::list_lost)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::lost_found)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::replay_lost)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::lost_replayed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::export_lost)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::lost_exported)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::dismiss_lost)
