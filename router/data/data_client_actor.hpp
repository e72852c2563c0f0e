/// Writes and reads shards: `data_client` within an actor, `data_client_actor` from anywhere.
/// `catalog_client` wraps a `data_client` for the catalog (the cluster's settings).
/// A request goes directly to the shard's master if that is on this node, and otherwise through the
/// data router, the actor that forwards to other nodes. Each write is executed once, because shards
/// deduplicate by *session*, a numbered series of writes. `data_calls` describes the ordering.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/engine/behavior.hpp"
#include "router/data/calls.hpp"
#include "router/data/data_router_actor.hpp"
#include "router/data/messages.hpp"
#include "router/data/sessions.hpp"
#include "storage/catalog/catalog.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router {

/// The messages that the owning actor must accept, and pass to `data_client::on`.
using data_client_parts = caf::typed_actor<
  caf::reacts_to<data_changed>, caf::reacts_to<data_answers>,
  caf::reacts_to<data_node_lost>>;

/// What data clients need of their node. Must outlive them.
struct data_client_environment {
  const actors::actor_context* context = nullptr;
  data_router_actor router;
  session_table* sessions = nullptr;
  data_calls_config calls;
};

/// The requests of one actor to the shards. A member of its state; not thread-safe.
class data_client : public noncopyable {
public:
  /// Called once with the outcome, in the actor that owns the client.
  using callback = std::function<void(data_outcome)>;

  /// Limit for the sessions of one client. Each has up to `session_writes_max` writes under way.
  /// When all are full, further writes end at once as `busy`.
  static constexpr std::size_t sessions_max = 32;

  /// @pre `owner` is the actor whose state this is in.
  data_client(
    const data_client_environment* environment, random_source random,
    const data_client_parts& owner);

  /// Closes the sessions. The callbacks of requests under way are not called.
  ~data_client();

  /// Each sends one request; `done` may run before it returns. For which earlier writes a read
  /// sees, see `data_read_request::level`.
  void write(data_write_request x, callback done);
  void read(data_read_request x, callback done);
  /// Sends one step of a migration of hash slots to `shard`.
  void
  move_slots(shard_id shard, storage::slot_request x, duration time_left, callback done);

  /// Until the matching `flush`, requests are only collected, and outcomes wait. Then one
  /// message goes to each shard. Pairs may be nested. The requests that callbacks make for
  /// the answers of one message are collected anyway.
  void collect() { ++collecting_; }
  void flush();

  void on(const data_changed& x);
  void on(data_answers& x);
  void on(const data_node_lost& x);

  /// Handles deadlines and resends. Call it at `wake_at`, or every few milliseconds while busy.
  void tick();

  /// When to call `tick`; may be early. `time_point::max()` if nothing is under way.
  [[nodiscard]] time_point wake_at() const { return calls_.wake_at(); }

  [[nodiscard]] std::size_t calls_count() const { return calls_.size(); }

private:
  struct write_under_way {
    write_session* in = nullptr;
    std::uint64_t number = 0;
  };

  struct under_way {
    callback done;
    std::optional<write_under_way> write;
  };

  /// Records the shard position in `x`, so that later reads return nothing older.
  void note(const data_outcome& x);

  /// Returns the record that a slave must have applied before it answers `x`.
  [[nodiscard]] std::optional<seen_record> needed_by(const data_read_request& x) const;

  /// A session that accepts another write; null if there is none.
  [[nodiscard]] write_session* session_with_room();

  void begin(data_call x, under_way entry);
  void perform();
  void end(data_calls::ending& x);
  [[nodiscard]] time_point now() const { return environment_->context->clock->now(); }

  const data_client_environment* environment_;
  data_calls calls_;
  data_snapshot_ptr snapshot_ = std::make_shared<data_snapshot>();
  std::shared_ptr<data_sink> sink_;
  std::list<write_session> sessions_;       // Another one is opened when all are full.
  numbered_table<under_way, 16> under_way_; // By the tags of their calls.
  data_calls::output out_;                  // What is not performed yet.
  std::size_t collecting_ = 0;
  seen_records seen_;
};

struct catalog_answer {
  storage::catalog_reply reply;
  storage::position at; ///< Log position. After a put, `at.seq` is the entry's version.
};

/// Reads and changes the catalog, from any node.
class catalog_client {
public:
  /// Fails as `error_of` says, or with ec::malformed.
  using callback = std::function<void(expected<catalog_answer>)>;

  /// @pre `calls` outlives it.
  explicit catalog_client(data_client* calls) : calls_{calls} {}

  /// Sends `x` and waits for at most `time_left`. A refusal by the catalog (see `catalog_status`)
  /// is an answer, not an error.
  void ask(const storage::catalog_command& x, duration time_left, callback done);

private:
  data_client* calls_;
};

using data_client_actor = caf::typed_actor<
  // Writes or reads. After ec::unreachable, ec::busy and ec::too_large nothing was done;
  // after ec::deadline_exceeded the write may be executed.
  caf::replies_to<data_write_request>::with<data_reply>,
  caf::replies_to<data_read_request>::with<data_reply>,
  // See data_client_parts.
  caf::reacts_to<data_changed>, caf::reacts_to<data_answers>,
  caf::reacts_to<data_node_lost>,
  // Private: the actor's own timer, and the signal to send the collected requests.
  caf::reacts_to<caf::tick_atom>, caf::reacts_to<caf::flush_atom>>;

struct data_client_state {
  static inline constexpr const char* name = "data-client";
  std::optional<data_client> calls;
  bool ticking = false;    // Only while calls are under way.
  bool collecting = false; // Until the end of the turn.
};

/// Returns the behavior to spawn the actor with. @pre `environment` outlives the actor.
data_client_actor::behavior_type make_data_client(
  data_client_actor::stateful_pointer<data_client_state> self,
  const data_client_environment* environment, random_source random);

} // namespace troupe::router
