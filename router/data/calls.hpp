/// Routes one caller's reads and writes to the shards: picks the node, retries and times out.
///
/// Every call ends exactly once, by its deadline at the latest. A write keeps its request
/// id and content each time it is sent, so the shard executes it once. If the fate of a
/// write is unknown (the link broke, the master stepped down), the write is sent again to
/// the present master. Only at the deadline does it matter whether it may have been
/// executed. Calls to a shard without a master are held until there is one.
///
/// Reads that slaves may answer go to one of them. A replica that is too far behind refuses
/// them; then others are asked, and the master last.
///
/// Does no I/O. Not thread-safe: each actor, and each thread that serves clients, owns one.
/// Order: calls to one shard leave in the order in which they were made, and held calls
/// leave before later ones. When a slot moves, its calls go to the new owner in that
/// order, too. But a call that is refused or lost may be overtaken.
///
/// Calls that name each other with `data_call::after` form a *chain*, and take effect and end
/// strictly in their order. Only the first call of a chain retries and times out. The others
/// follow it without waiting, as long as all goes well. One that is refused or lost is sent again
/// when its predecessor has ended. So is a read that left before the last attempt of an earlier
/// call, because its reply may be too old.
///
/// Cost: a call and an answer O(log shards), without allocating more than a copy of the
/// request; a new map or a lost node O(calls).
/// Source: docs/internals/decisions/0007-data-requests.md.
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"
#include "actors/base/numbered_table.hpp"
#include "actors/base/random.hpp"
#include "actors/base/time.hpp"
#include "router/data/call.hpp"
#include "router/data/map.hpp"
#include "router/data/replica_choice.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

namespace troupe::router {

struct data_calls_config {
  /// Calls of one caller that may be under way; further ones fail at once as busy. Larger
  /// survives longer failovers, and costs memory.
  std::size_t calls_max = 100'000;

  /// Size of the keys and values in those calls, with the same trade-off.
  byte_size bytes_max = mib(64);

  /// Size of one call; a larger one fails at once as too large. A request is one message
  /// to another node, and then one record of the log, which is one message to each slave.
  /// So this must be below `link.frame_bytes_max`.
  byte_size request_max = mib(13);

  /// First wait before a shard that has refused a request is asked again. The wait
  /// doubles with each refusal in a row, and is drawn from [half, whole]. Smaller finds a
  /// new master sooner if no map names it yet, and costs requests.
  std::chrono::milliseconds retry_min{10};

  /// Longest such wait.
  std::chrono::milliseconds retry_max{200};

  /// Time after which a request without an answer is sent again, because the answer may
  /// be lost. Smaller repairs that sooner, but repeats requests that a slow disk delays.
  std::chrono::milliseconds resend_after{1'000};

  [[nodiscard]] static const std::vector<config_key>& keys();

  /// Fails with ec::invalid_config, naming key, value and range.
  [[nodiscard]] error validate() const;
};

class data_calls {
public:
  /// Requests to send, in order, to the replica of `shard` on `node`. Sending needs no report.
  struct dispatch {
    shard_id shard;
    node_id node;
    std::vector<storage::data_request> requests;
  };

  struct ending { ///< The final result of a call.
    data_call_id id;
    data_outcome outcome;
    std::uint64_t tag = 0; ///< Tag of the call.
    slot in{};
    std::uint64_t request_number = 0; ///< Its number in its session; 0 if it has none.
  };

  /// What the caller must do, in this order. Methods append, so several can share one `output`.
  struct output {
    std::vector<dispatch> dispatches; ///< At most one for each (shard, node).
    std::vector<ending> endings;
  };

  /// @pre `config.validate()` is none.
  data_calls(const data_calls_config& config, random_source random);

  /// Starts a call. `out` may already contain its ending, if the call cannot begin.
  /// @pre no other call under way has the same write request id.
  [[nodiscard]] data_call_id call(data_call x, time_point now, output& out);

  /// Handles answers to dispatched requests, from any replica. Ignores late ones.
  void answered(std::vector<storage::data_answer> answers, time_point now, output& out);

  /// Reports a broken connection to `node`. The requests in flight to that node are retried.
  void lost(const node_id& node, time_point now, output& out);

  /// The same for one replica that has stopped.
  void lost(shard_id shard, const node_id& node, time_point now, output& out);

  /// Sets the caller's own node, whose replicas are asked first.
  void home_is(const node_id& self) { choice_.home_is(self); }

  /// Sets the routing table. Ignores maps that are not newer than the last one.
  void map_is(data_map_ptr map, time_point now, output& out);

  /// Ends calls whose deadline has passed, and sends again what is due.
  void tick(time_point now, output& out);

  /// When to call `tick`; `time_point::max()` if nothing is under way. It may be too early.
  [[nodiscard]] time_point wake_at() const;

  [[nodiscard]] std::size_t size() const { return calls_.size(); }
  [[nodiscard]] bool is_under_way(data_call_id x) const {
    return calls_.find(x.value()) != nullptr;
  }

  /// Whether `calls_max` or `bytes_max` is reached.
  [[nodiscard]] bool is_full() const {
    return calls_.size() >= config_.calls_max || bytes_ >= config_.bytes_max.bytes;
  }

private:
  enum class stage : std::uint8_t {
    held,        // Until its shard is known and has a master.
    in_flight,   // To `node`.
    backing_off, // Refused as busy or moved; waits by itself.
    queued,      // Until the earlier calls of its chain have ended.
    answered,    // The same, but it has its outcome.
  };

  /// The place of a call in its chain. Times are values of `send_count_`.
  struct chain_link {
    std::uint64_t previous = 0; // The numbers of its neighbours; 0: none.
    std::uint64_t next = 0;
    std::uint64_t request_number = 0; // In its session; 0 for a read that is not logged.
    std::uint64_t after = 0;          // The predecessor that its last attempt named.
    std::uint64_t sent = 0;           // When it last left.
    std::uint64_t earlier_sent = 0;   // When one of the ended calls before it last left.
    duration time_limit{};
    std::uint16_t stale_attempts = 0; // The answers to these attempts of a read are void.
    bool follows_success = false;     // Its predecessor has ended with a reply.
    std::unique_ptr<data_outcome> outcome; // In the stage `answered`.
  };

  /// A read that slaves may answer.
  struct slave_read {
    storage::read_level level{}; // As the caller demands it.
    std::optional<seen_record> seen{};
    bool older_without_master = false;
    bool wants_master = false; // A slave has found a row that only the master can delete.
    bool is_last_try = false;  // The present attempt accepts rows of any age.
    std::vector<node_id> tried{};
  };

  struct pending {
    std::uint64_t number = 0;
    std::uint64_t tag = 0;
    std::optional<shard_id> asked;
    std::optional<shard_id> shard; // None while the owner of the slot is unknown.
    storage::data_request request;
    time_point deadline;
    time_point due; // When `tick` handles it next.
    node_id node;
    data_calls::stage stage = stage::held;
    storage::answer_status refusal = storage::answer_status::not_master; // The last one.
    std::uint16_t attempt = 0;
    std::uint16_t attempts_elsewhere = 0;  // They went to an earlier owner of the slot.
    std::optional<shard_id> earlier_shard; // That owner; none if there were several.
    std::uint16_t refusal_count = 0;       // As busy or moved.
    bool unresolved = false;               // The latest attempt was not refused.
    bool may_be_done = false;              // An earlier attempt was not refused.
    std::size_t bytes = 0;
    time_point sent_at;
    std::optional<slave_read> by_slaves; // None: only the master may answer.
    chain_link link;

    [[nodiscard]] bool is_write() const {
      return std::holds_alternative<storage::data_write>(request.what);
    }
  };

  /// Numbers of held calls. Some of them may have ended.
  struct waiting {
    std::vector<std::uint64_t> numbers;
    std::size_t live_count = 0;
  };

  struct shard_state {
    std::optional<node_id> hinted; // Master that a replica has named; newer than the map.
    unsigned hop_count = 0;        // Hints followed in a row.
    unsigned refusal_count = 0;    // Times closed in a row.
    std::optional<time_point> opens_at; // The shard has refused: send nothing until then.
    std::optional<node_id> unreached;   // The link to this master broke; no answer since.
    waiting held;
  };

  /// For the calls with the numbers from `first` to `last`, which were made together.
  struct timer {
    time_point when;
    std::uint64_t first = 0;
    std::uint64_t last = 0;

    friend auto operator<=>(const timer&, const timer&) = default;
  };

  /// Why the call cannot begin, if so.
  [[nodiscard]] std::optional<data_refusal>
  obstacle(const data_call& x, std::size_t bytes, time_point now) const;
  [[nodiscard]] std::optional<node_id> target_of(const pending& x) const;
  [[nodiscard]] bool reachable(const node_id& node) const;
  bool place(pending& x);
  void route(pending& x, time_point now, output& out);
  void send(pending& x, const node_id& to, time_point now, output& out);
  void hold(pending& x);
  void leave_hold(const pending& x);
  void close(shard_state& shard, time_point now);
  void release(shard_state& shard, time_point now, output& out);

  void take(pending& x, storage::data_answer& answer, time_point now, output& out);
  void
  refused(pending& x, const storage::data_answer& answer, time_point now, output& out);
  [[nodiscard]] bool
  follow(shard_state& shard, const pending& x, const std::optional<node_id>& hint);
  [[nodiscard]] bool superseded(const pending& x, const data_map& before) const;

  // Chains.
  [[nodiscard]] bool checks_order(const node_id& node);
  [[nodiscard]] bool
  send_behind(pending& x, const pending& previous, time_point now, output& out);
  void name_predecessor(const pending& x, storage::data_request& sent);
  static void queue(pending& x);
  static void read_anew(pending& x);
  void leave_chain(const pending& x, bool is_done);
  void advance_chains(time_point now, output& out);
  void resend_chain(pending& first, time_point now, output& out);

  // Reads that slaves may answer.
  void route_read(pending& x, time_point now, output& out);
  [[nodiscard]] std::optional<node_id> open_master(const pending& x) const;
  void back_off(pending& x, time_point now);
  void refused_read(
    pending& x, const storage::data_answer& answer, time_point now, output& out);
  void has_failed(pending& x, time_point now);
  void note_speed(const pending& x, const storage::data_answer& answer, time_point now);
  void lost_if(
    const node_id& node, std::optional<shard_id> shard, time_point now, output& out);

  void set_due(pending& x, time_point when);
  /// Removes calls from the front of `x` that do not wait for it. Returns whether any is left.
  [[nodiscard]] bool is_awaited(timer& x) const;
  void drop_idle_timers();
  void pop_timer();
  void is_due(pending& x, time_point now, output& out);
  [[nodiscard]] duration wait_after(unsigned refusal_count);
  /// Returns null unless the shard has a master to which requests get lost.
  [[nodiscard]] const data_node* unreached_master(shard_id shard) const;
  void expire(pending& x, output& out);
  void end(pending& x, data_outcome outcome, output& out);
  void finish(pending& x, data_refusal why, output& out);

  data_calls_config config_;
  random_source random_;
  data_map_ptr map_ = std::make_shared<data_map>();

  replica_choice choice_;
  numbered_table<pending> calls_;
  std::size_t bytes_ = 0; // Size of their requests.

  std::uint64_t send_count_ = 0;
  std::vector<std::uint64_t> new_heads_; // First in their chains now, and not in flight.
  std::optional<node_id> checking_node_; // The last one that `checks_order`.

  std::map<shard_id, shard_state> shards_;
  waiting unplaced_;
  std::vector<timer> timers_; // A heap. Ignore timers that differ from the call's `due`.
};

} // namespace troupe::router
