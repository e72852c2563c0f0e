/// The actor that runs the Raft state machine (*core*) of one replica of a shard. It passes
/// messages, requests, timers and I/O completions to the core, and performs its output in order.
/// The *hard state* is Raft's term and vote, CONFIG the membership record, a *copy* a snapshot of a
/// replica's database (*store*), and a *cut* a consistent snapshot of all shards for a backup.
///
/// The actor runs on an event loop. Redis connections read its rows directly (`reader.hpp`). It
/// must not start twice in one run of its node, because peers could not tell the two apart. So a
/// replica whose actor ends by a bug is *quarantined* (out of service) until the node restarts
/// (docs/internals/decisions/0008).
///
/// Everything that the actor holds is bounded:
/// - waiting clients by `clients_max`,
/// - requests that wait for a cut by the same number,
/// - answers to other nodes by `waiting_answers_config`,
/// - records by the limits in `replica_config` and by the followers' flow control,
/// - outputs that wait for a hard state by `held_max`. Beyond it, messages of other
///   replicas are dropped, and clients are answered with Busy.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "storage/checkpoint/copy_fetcher_actor.hpp"
#include "storage/checkpoint/copy_source_actor.hpp"
#include "storage/replica/messages.hpp"
#include "storage/replica/reader.hpp"
#include "storage/replica/replica.hpp"
#include "storage/shards/applier_actor.hpp"
#include "storage/shards/beat_bundler_actor.hpp"
#include "storage/shards/client_table.hpp"
#include "storage/shards/log_writer_actor.hpp"
#include "storage/shards/open_replica.hpp"
#include "storage/shards/outbox_actor.hpp"
#include "storage/shards/reluctance.hpp"
#include "storage/shards/replica_askers_actor.hpp"
#include "storage/shards/replica_metrics.hpp"
#include "storage/shards/replica_observer.hpp"
#include "storage/shards/restore_gate.hpp"
#include "storage/shards/row_loader_actor.hpp"
#include "storage/shards/scrubber_actor.hpp"

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

namespace troupe::storage {

/// The stores that a replica has used. Each stays alive while it has readers.
using used_stores = std::vector<std::weak_ptr<const store>>;

/// Tells the journal why this node has become the master of a shard.
using master_note = std::function<void(shard_id, epoch, const std::string& why)>;

/// The actor's dependencies. `context` and `commands` must outlive the actor.
struct replica_environment {
  const actors::actor_context* context = nullptr;
  const evaluator* commands = nullptr; ///< Executes the clients' commands.
  note_sender links;                   ///< Sends messages to other nodes.
  beat_bundler_actor beats;            ///< Bundles heartbeats and records. May be null.
  log_writer_actor log_writer;
  applier_actor applier;
  row_loader_actor loader;
  load_taker loads;                ///< If null, `loader` gets the loads as well.
  scrubber_actor scrubber;         ///< Verifies checksums. May be null.
  copy_source_actor copies;        ///< Serves copies to peers. May be null.
  copy_fetcher_actor fetcher;      ///< If null, no copy of another replica ever arrives.
  std::string directory;           ///< The directory of the replica.
  replica_listener listener;       ///< Receives status changes. May be null.
  outbox_actor outbox;             ///< Reads stored, unsent messages. May be null.
  apply_listener feed;             ///< Receives the records of this shard; may be null.
  const disk_room* room = nullptr; ///< Free space; may be null. Must outlive the actor.
  replica_observer* observer = nullptr;   ///< May be null. Must outlive the actor.
  std::shared_ptr<replica_reader> reader; ///< For direct reads. May be null.
  std::shared_ptr<used_stores> stores;    ///< May be null. Only the actor changes it.
  std::shared_ptr<const reluctance> reluctant; ///< Reasons not to lead. May be null.
  master_note note_master;                     ///< May be empty.
};

struct replica_limits {
  /// Requests under way. More are answered with Busy.
  std::size_t clients_max = 65'536;

  /// Outputs that may wait until a hard state is durable.
  std::size_t held_max = 1'024;

  /// Answers that wait for room in the link to their caller.
  waiting_answers_config answers;

  /// Longest time that a request may wait, whatever its caller says.
  duration deadline_max = std::chrono::seconds{60};

  /// Whether records that only this replica has stay until an operator agrees.
  bool rejoin_by_hand = false;
};

/// The actor's state and message handlers, around the core.
class replica_shell : public noncopyable {
public:
  static inline constexpr const char* name = "replica";
  using pointer = replica_actor::stateful_pointer<replica_shell>;

  explicit replica_shell(pointer self) : self_{self} {}
  ~replica_shell();

  void start(
    replica_environment environment, const replica_limits& limits, replica_config config,
    opened_replica opened);

  void on(const cluster::peer_identity& from, const message& x);
  void on(local_requests& x);
  void on(remote_requests& x);
  void on(const node_suspected& x);
  caf::result<caf::ok_atom> on(const transfer_mastership& x);
  caf::result<caf::ok_atom> rejoin(); ///< Permits discarding diverged records.
  void on(log_saved);
  void on(const log_released& x);
  void on(log_installed);
  void on(copy_arrived& x);
  void on(copy_failed);
  void on(const copy_progress& x) { resync_ = x; }
  held_rows hold(); ///< Pauses applying, so that replicas can compare digests.
  caf::result<rows_digest> on(const digest_rows& x);
  void go_on(std::uint64_t hold); ///< Ends the pause with this number.
  caf::result<cut_reply> on(const cut_request& x);
  void on(const expired_rows& x);
  void on(read_answered& x);
  void on(actors::room_came); ///< A full connection to a node accepts answers again.
  void tick(std::uint64_t number);
  [[nodiscard]] replica_status status() const;

  /// Calls `event`, a member function of the core, with `xs` and the time. Then performs
  /// its output.
  template <class Event, class... Ts>
  void handle(Event event, const Ts&... xs) {
    enqueue(std::invoke(event, *core_, xs..., now()));
    finish();
  }

private:
  // Other replicas.
  [[nodiscard]] std::optional<node_id> node_of(std::optional<replica_id> x) const;
  [[nodiscard]] bool may_be_at(replica_id x, const node_id& node);
  void send(message& x);
  void follow_config();
  void follow_disk();
  void pin_members();
  [[nodiscard]] bool must_wait(const message& x);
  [[nodiscard]] bool waits() const;
  void save_records_behind(lsn common);

  // Requests.
  void take(std::vector<data_request>& requests, const std::shared_ptr<answer_sink>& to);
  void take_write(waiting_client from, data_request& x, std::uint64_t wall_ms);
  void take_read(waiting_client from, data_request& x, std::uint64_t wall_ms);
  void take_wait(const waiting_client& from, const data_wait& what);
  void take_closings(const waiting_client& from, dedup_trim_record& what);
  [[nodiscard]] std::optional<direct_reply>
  read_directly(slot in, const read_terms& terms, const row_query& query);
  void tell_reader();
  void read_from_disk(cold_read x);
  void run_job(const std::shared_ptr<const long_job>& x);

  // Backups and restores.
  [[nodiscard]] error obstacle_to_cut() const;
  /// Keeps the requests, and returns true, if a cut pauses them.
  [[nodiscard]] bool
  pauses(std::vector<data_request>& requests, const std::shared_ptr<answer_sink>& to);
  void resume(std::vector<local_requests> paused);
  void mark_cut();
  void follow_cut();
  void copy_cut();
  void end_cut(const error& why);
  void hold_applying();
  void start_gate(const applied_state& applied, const std::vector<record_ptr>& tail);
  void tell_gate(const replica_output& out);
  void follow_gate();
  [[nodiscard]] answer_status ask_gate(const data_request& x) const;
  [[nodiscard]] bool is_restoring() const {
    return gate_.is_closed(core_->state().applied);
  }

  // Output.
  void enqueue(replica_output out);
  void pump();
  void change_log(replica_output& out);
  void fetch(const checkpoint_fetch& x);
  void follow_copy_source();
  void retire(std::shared_ptr<const store> rows, store_number number);
  void hold_at(lsn last);
  void begin_digest();
  void perform(replica_output& out);
  void use_store(const position& at);
  void settle(std::span<answer> answers);
  void tell(const news& x);
  void tell_listener();
  void answer_now(const waiting_client& to, data_answer&& x);
  [[nodiscard]] data_answer answer_for(const waiting_client& client, answer& x) const;
  /// Ends the handling of an event: delivers answers, sets the timer, updates metrics.
  void finish();
  void answer_waits();
  void tell_whom_it_follows();
  void tell_outbox();
  void announce_commits();
  void follow_reluctance();
  [[nodiscard]] actors::wall_trust trust_needed() const;
  [[nodiscard]] bool doubts_clock() const;
  void answer_transfers();

  [[nodiscard]] bool overloaded() const;
  [[nodiscard]] time_point deadline_of(const data_request& x, time_point since) const;
  [[nodiscard]] time_point now() const { return environment_.context->clock->now(); }

  pointer self_;
  replica_environment environment_;
  replica_limits limits_;
  identity who_;
  logger log_;
  std::shared_ptr<store> rows_;
  store_number store_;
  std::optional<copy_arrived> arrived_;   // Replaces the store when the log is replaced.
  std::optional<copy_progress> resync_;   // While a copy is fetched.
  std::optional<replica_id> copy_source_; // Its source, as long as that is the master.

  /// Somebody waits for a digest of the rows as of `at`.
  struct awaited_digest {
    lsn at;
    caf::typed_response_promise<rows_digest> promise;
  };
  std::optional<awaited_digest> digest_;
  std::uint64_t hold_count_ = 0;
  std::optional<lsn> digest_hold_; // The store stops here for a digest.

  struct cut_under_way {
    std::uint64_t number = 0;
    epoch of_master;
    time_point until;             ///< Deadline of the pause, and later of the copy.
    std::optional<position> at{}; ///< The cut's record. Requests pause until it is set.
    std::vector<local_requests> paused{};
    std::size_t paused_count = 0;
    bool is_copying = false;
    caf::typed_response_promise<cut_reply> promise{};
  };
  std::optional<cut_under_way> cut_;
  restore_gate gate_;
  std::optional<lsn> gate_opens_at_; // What the core was told last.

  std::optional<rows_in_memory> rows_in_memory_; // What the core reads.
  std::optional<replica> core_;
  std::optional<replica_metrics> metrics_;

  client_table clients_;
  replication_waits waits_;
  answer_batches answers_;
  std::vector<client_request> asked_; // Requests on their way to the core.
  std::optional<remote_askers> askers_;

  std::deque<replica_output> held_;
  std::optional<replica_output> saving_; // Waits until its hard state is durable.
  log_job gathered_;                     // Records that may wait for more.
  bool pumping_ = false;
  time_point core_wake_ = time_point::max();
  actors::wake_timer alarm_;
  replica_role shown_role_ = replica_role::slave;
  std::optional<shard_master> shown_master_; // What the listener was told last.
  std::uint64_t shown_fitness_ = 0;          // `fitness_changes` at that time.
  bool outbox_open_ = false;
  lsn outbox_told_; // While it is open, the outbox knows the commits up to here.
  std::vector<slot_range> outbox_slots_; // What the outbox was told last.
  move_mark outbox_move_;                // Only after another step can the slots differ.
  std::set<replica_id> fell_behind_;     // Slaves already reported in this mastership.
  std::string damage_;                   // Why it is quarantined.
  bool rolled_back_ = false;

  /// Changes when CONFIG changes, or is committed.
  struct config_mark {
    lsn at;
    std::uint64_t cut = 0;
    bool committed = false;

    friend bool operator==(const config_mark&, const config_mark&) = default;
  };
  std::optional<config_mark> config_mark_;
  std::set<node_id> pinned_;                // The nodes of the other members.
  std::map<replica_id, node_id> strangers_; // Nodes of replicas that CONFIG lacks.
  std::optional<position> waits_at_;        // End of records that no other replica has.
  std::optional<position> agreed_;          // An operator gives up the log up to here.
  std::vector<caf::typed_response_promise<caf::ok_atom>> transfers_; // Handovers.
};

/// Spawn function. The actor introduces itself to log writer and applier.
replica_actor::behavior_type make_replica(
  replica_actor::stateful_pointer<replica_shell> self, replica_environment environment,
  const replica_limits& limits, replica_config config, opened_replica opened);

} // namespace troupe::storage
