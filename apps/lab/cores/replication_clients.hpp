/// The clients of the replication simulator: they write and read one shard, and record the results.
/// Each client has a session with some operations at a time, and repeats each with the
/// same request number until it is answered. It sends some answered writes once more,
/// late: they must get the first reply again, or be refused. When a client gives up a
/// write, its session ends. The results of all operations under way are unknown then.
#pragma once

#include "actors/base/random.hpp"
#include "apps/lab/check/linearizability.hpp"
#include "apps/lab/check/queues.hpp"
#include "apps/lab/check/replication_checker.hpp"
#include "apps/lab/cores/replication_options.hpp"
#include "apps/lab/plan/event_queue.hpp"
#include "storage/model/requests.hpp"

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace troupe::lab {

/// Records the operations of simulated clients by key, and checks that they are linearizable.
class key_histories {
public:
  /// Adds an operation that was acknowledged, or whose result is unknown.
  void add(const std::string& key, register_operation x) {
    seen_[key].push_back(std::move(x));
  }

  /// Adds a write that all replicas refused. It must have no effect. If a read shows its
  /// value, the report lists it.
  void add_refused(const std::string& key, register_operation x) {
    refused_[key].push_back(std::move(x));
  }

  /// Whether the check would take too long with more operations on `key`.
  [[nodiscard]] bool is_full(const std::string& key) const;

  /// Checks that the history of each key is linearizable. Calls `count` with the name of
  /// each verdict. Throws `property_violated`.
  void check(const std::function<void(const std::string&)>& count) const;

private:
  using history = std::vector<register_operation>;

  [[nodiscard]] std::string refused_writes(const std::string& key) const;

  std::map<std::string, history> seen_;
  std::map<std::string, history> refused_;
};

class replication_clients {
public:
  /// Connects the clients to the simulator. `to` is the index of a replica.
  struct environment {
    event_queue* events = nullptr;
    random_source* random = nullptr;
    replication_checker* checker = nullptr;
    std::function<void(std::size_t to, storage::write_request)> write;
    std::function<void(std::size_t to, storage::read_request)> read;
    std::function<void(std::size_t to, storage::dedup_trim_record)> close_sessions;
    std::function<void(const std::string&)> count; ///< Increments a named statistic.
    std::function<std::size_t()> replica_count;    ///< Including those that are gone.
    std::function<bool()> keeps_three;             ///< There are always three voters.
  };

  /// Limit for the writes of one session from the oldest unanswered one to the newest.
  static constexpr std::size_t session_writes_max = 8;

  replication_clients(environment in, const replication_options& options);

  void start();

  /// From now on, clients do not begin another operation.
  void stop() { stopped_ = true; }

  void answered(const storage::answer& x); ///< Call it with each answer of a replica.

  /// The number of acknowledged operations.
  [[nodiscard]] std::uint64_t done_count() const { return done_count_; }

  /// The time of the first acknowledgement of a quorum write that began at or after `since`.
  [[nodiscard]] std::optional<time_point> first_done_since(time_point since) const;

  /// Checks the history of every key. Throws `property_violated`.
  void check_histories() const;

private:
  struct operation {
    register_operation seen;
    std::string key;
    bool weak = false;
    storage::read_level level{};
    storage::write_request write;   ///< Unless it is a read.
    std::uint64_t expire_at_ms = 0; ///< When the written row expires; 0 is never.
    bool unknown = false;           ///< An attempt was answered with `unknown`.
    std::set<storage::ticket> open; ///< Attempts without an answer.
    storage::ticket newest;         ///< Only its answer leads to another attempt.
    time_point deadline;
    /// Set for an operation on a queue. Then `seen` only marks it as a write.
    std::optional<queue_operation> on_queue;

    [[nodiscard]] bool reads() const { return seen.call == register_call::read; }
    [[nodiscard]] bool may_have_happened() const {
      return !reads() && (unknown || !open.empty());
    }
  };

  struct client {
    std::size_t index = 0;
    storage::client_id session;
    std::uint64_t request_number = 0; ///< Numbers the newest write of the session.
    std::size_t target = 0;
    std::uint64_t value_number = 0;
    std::uint64_t operation_number = 0;
    std::map<std::uint64_t, operation> under_way; ///< By number.
    std::map<std::string, std::string> last_seen;

    /// All writes with smaller request numbers have ended.
    [[nodiscard]] std::uint64_t answered_below() const;
  };

  /// An answered write that is sent once more.
  struct repeated_write {
    std::string reply; ///< The first one.
    bool weak = false; ///< May be lost and executed again.
  };

  struct histories {
    key_histories keys;
    queue_histories queues;
  };

  void think(client& c);
  void begin(client& c);
  [[nodiscard]] register_call pick_call(const client& c);
  [[nodiscard]] std::string pick_key(bool weak);
  [[nodiscard]] storage::write_request make_write(client& c, const operation& x);
  /// Adds an operation to the history of its key.
  static void record(const operation& x, histories& in);
  [[nodiscard]] std::uint64_t wall_ms();
  void attempt(client& c, std::uint64_t number);
  /// Returns the ticket of the attempt.
  storage::ticket send(client& c, std::uint64_t number, std::size_t to);
  /// Tries again soon, if no attempt was made after the one that was refused.
  void retry(client& c, std::uint64_t number, storage::ticket refused);
  void done(client& c, std::uint64_t number, const storage::answer& x);
  void queue_answered(operation& op, const std::string& reply);
  void check_answer(const operation& op, const storage::answer& x) const;
  void repeat_late(const operation& op, const std::string& reply);
  static void check_repeated(const repeated_write& first, const storage::answer& x);
  void give_up(client& c, std::uint64_t number);
  void end_session(client& c);
  /// Tells a replica which sessions have ended. Repeats, because the message may be lost.
  void state_sessions(client& c);

  environment in_;
  replication_options options_;
  std::vector<client> clients_;
  std::map<storage::ticket, std::pair<std::size_t, std::uint64_t>> tickets_;
  std::map<storage::ticket, repeated_write> repeated_;
  std::uint64_t next_ticket_ = 1;
  std::map<std::size_t, std::size_t> generations_; ///< How often each key was replaced.
  histories histories_;
  std::vector<std::pair<time_point, time_point>> acknowledged_; ///< Begun, done.
  std::uint64_t done_count_ = 0;
  bool stopped_ = false;
};

} // namespace troupe::lab
