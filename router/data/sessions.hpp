/// Sessions of this node, which make sure that no write is executed twice.
///
/// A session is a client of the shards' deduplication (`storage/model/dedup.hpp`): one
/// client connection, or one actor. `write_session` numbers its writes. `session_table`
/// assigns ids to the sessions of a node, and knows which are closed, so that the masters
/// can delete their replies. Open a session at the first write of a client: until it is
/// closed, it costs a row in each shard that it writes to.
/// Source: the client sessions of Ongaro's thesis on Raft, section 6.3.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "router/data/map.hpp"
#include "storage/model/record.hpp"

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <set>
#include <vector>

namespace troupe::router {

/// Limit for the writes of one session from the oldest unanswered one to the newest.
/// Below `dedup_limits::reply_count_max`, beyond which masters refuse writes as busy.
inline constexpr std::size_t session_writes_max = 1'000;

/// Numbers the writes of one session. Does no I/O. Not thread-safe. Allocates nothing.
class write_session {
public:
  explicit write_session(const storage::client_id& client) : client_{client} {}

  [[nodiscard]] const storage::client_id& client() const { return client_; }

  /// Whether the next write must wait until older ones have ended.
  [[nodiscard]] bool full() const { return next_ - lowest_ >= session_writes_max; }

  /// Whether no write is under way.
  [[nodiscard]] bool idle() const { return next_ == lowest_; }

  /// Starts a write, and returns its id. @pre not `full()`.
  [[nodiscard]] storage::request_id begin();

  /// All writes with smaller numbers have ended. Read it after `begin`, for the same request.
  [[nodiscard]] std::uint64_t answered_below() const { return lowest_; }

  /// Marks a write as finished, so never to be sent again. Repeated calls do nothing.
  /// @pre `begin` has returned the number.
  void ended(std::uint64_t number);

private:
  storage::client_id client_;
  std::uint64_t next_ = 1;
  std::uint64_t lowest_ = 1;
  std::bitset<session_writes_max> ended_; // By number % size, from `lowest_` on.
};

/// The sessions of one incarnation (process run) of a node, numbered from `first`. Thread-safe.
class session_table : public noncopyable {
public:
  session_table(
    const node_id& node, troupe::incarnation incarnation, std::uint64_t first = 1)
      : node_{node}, incarnation_{incarnation}, next_{first} {}

  /// Opens a session, and returns an id that was never used before.
  [[nodiscard]] storage::client_id open();

  /// Closes a session. Once told, masters refuse its writes. Repeated calls do nothing.
  void close(const storage::client_id& client);

  [[nodiscard]] std::size_t open_count() const;

  /// Grows with every close. Begins with 1, because masters must first learn that earlier
  /// incarnations have ended.
  [[nodiscard]] std::uint64_t version() const;

  /// Tells masters which sessions are closed. A statement covers all earlier ones.
  struct statement {
    std::uint64_t version = 0;
    storage::dedup_trim_record what;
  };
  [[nodiscard]] statement state(); ///< Returns the current statement.

private:
  node_id node_;
  incarnation incarnation_;
  mutable std::mutex mutex_;
  std::set<std::uint64_t> open_;
  std::uint64_t next_;
  std::uint64_t stated_version_ = 0;
  std::uint64_t stated_below_ = 0;
  std::uint64_t version_ = 1;
};

/// Decides which masters must be told that sessions of this node are closed.
/// A statement covers all earlier ones. A master may step down before it has logged the statement,
/// so a new master is told again, and every master when another session closes. Does no I/O.
class session_closings {
public:
  /// Returns the shards whose masters have not confirmed `version` of the `session_table`.
  [[nodiscard]] std::vector<shard_id>
  due(const data_map& map, std::uint64_t version) const;

  /// Records that `version` is sent to the master of term `at`. Returns a number for `confirmed`.
  [[nodiscard]] std::uint64_t told(shard_id shard, epoch at, std::uint64_t version);

  /// Records the answer to the statement with this number. Ignored if the shard was told
  /// again since, because that may have been another master.
  void confirmed(shard_id shard, std::uint64_t number);

private:
  struct statement {
    epoch at;
    std::uint64_t version = 0;

    friend bool operator==(const statement&, const statement&) = default;
  };
  struct sent_statement {
    std::uint64_t number = 0;
    statement what;
  };

  std::uint64_t last_number_ = 0;
  std::map<shard_id, sent_statement> told_; // The latest statement to each shard.
  std::map<shard_id, statement> confirmed_;
};

} // namespace troupe::router
