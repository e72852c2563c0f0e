/// Checks the Raft-style safety invariants of one shard's replicas
/// (docs/internals/architecture.md). The simulator reports each event through the methods below,
/// which throw `property_violated`. replication_clients.hpp checks linearizability. Each log is
/// mirrored as a hash chain, so one comparison covers a whole prefix. An epoch is Raft's term, an
/// LSN a log index, and a position both. A quarantined replica is excluded because its files
/// failed.
#pragma once

#include "storage/replica/replica.hpp"
#include "storage/replica/state.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <vector>

namespace troupe::lab {

/// Reports a violated property. The text begins with its name.
class property_violated : public std::runtime_error {
public:
  using std::runtime_error::runtime_error;
};

class replication_checker {
public:
  /// A replica starts an incarnation (one run of its process). `log` has its records after `base`.
  void started(
    replica_id who, storage::position base, const std::vector<storage::record_ptr>& log,
    const storage::hard_state& hard);

  /// An incarnation has ended. The next one must have everything up to `log_durable`;
  /// none if its files were damaged.
  void stopped(replica_id who, std::optional<lsn> log_durable);

  /// The disk of a replica that does not run has lost what was durable. Its next incarnation
  /// may begin with less, and with an older epoch, unless the damage `is_visible` in its files.
  void damaged(replica_id who, bool is_visible);

  /// A replica begins to replace its log by a copy of the state at `at`. A crash leaves the
  /// old log or the new one.
  void installing(replica_id who, storage::position at);

  /// The replica has replaced its log by the copy.
  void installed(replica_id who);

  /// A replica has handled an event, with the output `out`.
  void handled(const storage::replica& core, const storage::replica_output& out);

  /// A replica sends a message. Its disk now has the hard state (epoch and vote) `durable`, and the
  /// log up to `log_durable`. The message must not promise more than that.
  void sent(
    const storage::message& m, const storage::hard_state& durable, lsn log_durable,
    bool quarantined);

  /// The store of `who` has applied everything up to `at`, and has this digest.
  void applied(replica_id who, storage::position at, std::uint64_t digest);

  /// A client got an answer that is based on this record: it must be committed.
  void acknowledged(storage::position at) const;

  /// Like the above, and the record at `at` must be the write `request`.
  void acknowledged(const storage::request_id& request, storage::position at) const;

  /// A replica has received a request of a client. It must answer once, unless it ends.
  void asked(replica_id who, storage::ticket request);
  void answered(replica_id who, storage::ticket request);

  /// Returns a sentence that names a request without an answer, or none.
  [[nodiscard]] std::optional<std::string> unanswered() const;

  /// Checks that each record `cut` from a log is among those saved in lost+found, `lost`.
  static void cut_off(
    const std::vector<storage::record_ptr>& cut,
    const std::vector<storage::record_ptr>& lost);

  /// Checks that at most one replica believes that it holds the lease at this instant.
  static void leases(std::size_t holders);

  /// The number of committed records so far.
  [[nodiscard]] std::size_t promised_count() const { return promised_.size(); }
  [[nodiscard]] std::size_t election_count() const { return masters_.size(); }
  [[nodiscard]] std::size_t truncation_count() const { return truncation_count_; }

private:
  struct link {
    storage::position at;
    std::uint64_t chain = 0; ///< Hash of the record and of all before it.
  };
  struct promise {
    link what;
    epoch in; ///< The epoch of the master that committed it.
  };
  struct follower {
    std::vector<link> log; ///< From LSN 1 on.
    storage::hard_state hard;
    lsn commit;  ///< The commit index of this incarnation.
    lsn durable; ///< At the end of the last incarnation.
    lsn lost;    ///< Was durable before damage that the files show.
    epoch ruled;
    std::optional<storage::position> copy; ///< Replaces the log now.
    std::set<storage::ticket> requests;    ///< Without an answer.
  };

  void append(follower& f, const storage::record_ptr& x);
  void take_copy(replica_id who, follower& f);
  void note_write(const storage::record& x);
  void check_new_master(replica_id who, follower& f, epoch at);
  void check_commit(const follower& f, const storage::replica_state& s);
  void promise_up_to(const follower& f, lsn commit, epoch in);
  void check_executed_once(storage::position at);

  std::map<replica_id, follower> followers_;
  std::map<epoch, replica_id> masters_;
  std::map<storage::position, std::uint64_t> records_; ///< Chains, by position.
  std::map<storage::position, storage::request_id> writes_;
  std::vector<promise> promised_;                             ///< From LSN 1 on.
  std::map<storage::request_id, storage::position> executed_; ///< Promised writes.
  std::map<lsn, std::uint64_t> digests_;
  std::size_t truncation_count_ = 0;
};

/// Checks that one master delays no record for longer than its settings allow, neither for a group
/// commit nor towards a spare slave (one that the quorum does not need). Measures the times itself.
class delay_checker {
public:
  /// Call it after each event, with the replica's clock and the tick that it has asked for.
  /// Throws `property_violated`.
  void handled(const storage::replica_state& s, time_point now, time_point wake_at);

private:
  /// The oldest records that are held back.
  struct held_records {
    lsn last{};
    time_point since{};

    /// The records behind `passed`, up to `end`, are held back now. Returns how long the oldest
    /// will have waited at the next tick.
    [[nodiscard]] duration wait(lsn passed, lsn end, time_point now, time_point wake_at);
  };

  held_records in_group_;
  held_records from_slaves_;
};

} // namespace troupe::lab
