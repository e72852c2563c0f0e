/// Periodically reads all files of a node's replicas, and verifies their checksums.
///
/// This finds a damaged disk while other replicas still have the data. Each replica is checked once
/// per interval, one after the other, with a limited rate. A damaged replica ends with ec::corrupt,
/// and is replaced.
/// Of the write-ahead log, only the records that are not deleted yet are checked.
/// The actor blocks on the disk, so it has its own thread in production.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "storage/shards/log_messages.hpp"
#include "storage/shards/log_writer_actor.hpp"

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::storage {

/// The name under which the actor is registered on each node.
inline constexpr auto scrubber_name = "shards/scrubber";

/// Asks to check this replica next, because a backup has found damage in its files.
struct scrub_next {
  shard_id shard;
};

struct scrubber_config {
  duration interval = std::chrono::hours{24};
  std::uint64_t bytes_per_second = std::uint64_t{32} << 20;
};

using scrubber_actor = caf::typed_actor<
  // A replica registers its files, and again when its store is replaced.
  caf::reacts_to<scrub_replica>,
  // From the shards actor: a replica has ended.
  caf::reacts_to<forget_replica>,
  // From backups.
  caf::reacts_to<scrub_next>,
  // From the log writer.
  caf::reacts_to<records_listed>,
  // Private: the actor's timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

/// The actor's dependencies. The targets of the pointers must outlive the actor.
struct scrubber_environment {
  const actors::actor_context* context = nullptr;
  disk* files = nullptr;
  std::string log_directory;
  log_writer_actor log_writer;
};

struct scrubber_metrics {
  explicit scrubber_metrics(metrics_registry& registry);

  counter& bytes;   ///< Bytes checked.
  counter& damages; ///< Damaged files found.
};

class scrubber_state {
public:
  static inline constexpr const char* name = "scrubber";
  using pointer = scrubber_actor::stateful_pointer<scrubber_state>;

  explicit scrubber_state(pointer self) : self_{self} {}

  void start(scrubber_environment environment, const scrubber_config& config);

  void on(scrub_replica& x);
  void on(const forget_replica& x);
  void on(const scrub_next& x);
  void on(const records_listed& x);
  void tick(std::uint64_t number);

private:
  /// A part of a replica's files that is read at once.
  struct piece {
    std::uint64_t bytes = 0;
    std::function<void(const scrub_replica&)> check;
  };

  void begin_next();
  void check_next();
  void plan_next_replica();
  void report(const scrub_replica& of, const error& why);
  [[nodiscard]] time_point now() const { return in_.context->clock->now(); }

  pointer self_;
  scrubber_environment in_;
  scrubber_config config_;
  std::optional<scrubber_metrics> metrics_;
  std::map<shard_id, scrub_replica> replicas_;
  std::optional<shard_id> current_; // The replica that is being checked, or was last.
  std::deque<piece> pieces_;        // What is left of it.
  std::set<shard_id> suspects_; // Those of `replicas_` that do not wait for their turn.
  time_point begun_at_;
  actors::wake_timer alarm_;
};

/// Returns the scrubber's behavior; pass this function to `spawn`.
scrubber_actor::behavior_type make_scrubber(
  scrubber_actor::stateful_pointer<scrubber_state> self, scrubber_environment environment,
  const scrubber_config& config);

} // namespace troupe::storage

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::scrub_next)
