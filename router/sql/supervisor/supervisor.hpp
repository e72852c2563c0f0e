/// The failover state machine of a SQL replication group: chooses the master, and brings each
/// server into its role. The roles are stored as a *record* in the catalog (the cluster's metadata
/// store). Call `leads` first, report each event, and perform each `output`. No I/O; not
/// thread-safe.
///
/// Semi-synchronous replication acknowledges a write when one slave has received it.
/// `record::holders` together have all acknowledged writes. Before a new master is chosen, each
/// holder stops receiving and reports its position. The old master then gets no acks and so
/// acknowledges nothing, whether it is dead, paused or isolated. The new master has all that any
/// holder has received. If a holder is missing, or is back with older data, the supervisor waits,
/// or an operator accepts a loss.
///
/// Each decision is first a conditional write in the catalog. A stalled supervisor is fenced: only
/// one connection at a time may send commands to a server (`control_io.hpp`), the next supervisor
/// kills that of its predecessor, and a new connection counts only after its owner has seen in the
/// catalog that it is still in charge.
///
/// The record and the servers' state determine the next step, so a supervisor can take over at any
/// time. This class records events in an `observed_group`, and schedules what `decisions.hpp` says.
#pragma once

#include "router/sql/supervisor/decisions.hpp"
#include "router/sql/supervisor/observed.hpp"
#include "router/sql/supervisor/outages.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::sql {

struct stored_record {
  sql::record record;
  std::uint64_t version = 0;
};

class supervisor {
public:
  using answer = change_answer;

  struct write {
    sql::record next;
    std::uint64_t expected = 0; ///< The version that it replaces.
  };

  /// What the caller must do. At most one catalog operation is in progress, and one command and one
  /// job for each server.
  struct output {
    std::optional<write> put; ///< Write the record. Report `written` or `not_written`.
    bool read = false; ///< Read the record from the catalog's master. Report `seen`.
    std::vector<server_command> commands; ///< Report `checked` or `command_ended`.
    /// The server that must commit a heartbeat, or 0. The commit may block, so it runs beside the
    /// commands. Report with `heartbeat_ended` or `lost`.
    member_id heartbeat = 0;
    std::vector<sql::job> jobs;   ///< Restarts, copies etc. Report `finished`.
    std::vector<member_id> disks; ///< Measure the free disk space of these servers.
    std::vector<answer> answers;  ///< The replies to `ask`.
  };

  /// @param self this supervisor's name, unique for each process and group.
  supervisor(std::string group, std::string self, supervisor_rules rules)
      : observed_{std::move(group), std::move(self), std::move(rules)} {}

  /// Tells the supervisor whether this node has to supervise. The caller performs each `output`.
  [[nodiscard]] output leads(bool yes, time_point now);

  // -- from the catalog

  /// Reports the record that was read, or nullopt if the group no longer exists.
  [[nodiscard]] output seen(std::optional<stored_record> x, time_point now);
  [[nodiscard]] output written(std::uint64_t version, time_point now);

  /// Reports a failed read or write of the record: a conflict, an error, or an unknown outcome.
  [[nodiscard]] output not_written(time_point now);

  // -- from the servers

  /// Reports that this supervisor now has the only connection that may send commands to the server.
  [[nodiscard]] output connected(member_id id, time_point now);

  /// Reports a lost or failed connection. `is_refused`: nothing listens at the address.
  [[nodiscard]] output
  lost(member_id id, bool is_refused, std::string why, time_point now);
  [[nodiscard]] output checked(member_id id, member_info info, time_point now);

  /// Reports an audit of the accounts, or a denied login. The caller plans the audits.
  [[nodiscard]] output audited(member_id id, const server_audit& x, time_point now);

  /// Reports the end of a command other than a health check, whose result goes to `checked`.
  [[nodiscard]] output command_ended(member_id id, const error& failure, time_point now);

  /// A heartbeat has been committed, or has failed.
  [[nodiscard]] output
  heartbeat_ended(member_id id, const error& failure, time_point now);

  // -- from the nodes

  [[nodiscard]] output finished(const sql::job& x, const error& failure, time_point now);

  /// Reports a server's free disk space, or nullopt if it is unknown.
  [[nodiscard]] output
  measured(member_id id, std::optional<std::uint64_t> free_bytes, time_point now);

  // -- others

  /// Submits an operator's request, such as a switchover.
  [[nodiscard]] output ask(group_change x, time_point now);
  [[nodiscard]] output tick(time_point now);

  /// Returns when to call `tick` next.
  [[nodiscard]] time_point wakes_at() const { return wakes_at_; }

  [[nodiscard]] const std::optional<sql::record>& record() const {
    return observed_.record;
  }
  [[nodiscard]] bool is_leading() const { return observed_.is_leading; }

  /// Whether this node has to supervise (`is_leading`), and the record names this supervisor.
  [[nodiscard]] bool is_in_charge() const { return observed_.is_in_charge(); }
  [[nodiscard]] server_view view(member_id id, time_point now) const {
    return view_server(observed_, id, now);
  }
  [[nodiscard]] std::optional<sql::commit_wait> commit_wait(time_point now) const {
    return commit_wait_of(observed_, now);
  }
  [[nodiscard]] std::vector<outage> outages(time_point now) const {
    return outages_of(observed_, now);
  }

private:
  void decide(output& out, time_point now);
  void decide_record(output& out, time_point now);
  void put(output& out, sql::record next);
  void command_next(const member& x, output& out, time_point now);
  void job_next(const member& x, output& out, time_point now);
  void beat_next(output& out, time_point now);
  void drop_requests(output& out);
  void note_applied(const group_change& x, output& out);
  void answer_switches(output& out);
  void plan_wake(time_point now);

  observed_group observed_;
  std::uint64_t version_ = 0; // The version of the record in the catalog.
  bool is_catalog_busy_ = false;
  bool needs_new_term_ = false; // A node has refused work, because it knows a later term.
  time_point catalog_at_{};     // The earliest time for the next operation.
  time_point store_committed_at_{}; // The same for a write of only `record::committed`.

  std::vector<group_change> requests_;   // These have not begun.
  std::optional<group_change> applying_; // This one is in the pending record.
  std::optional<sql::record> in_doubt_;  // The first request may have written this.
  std::vector<group_change> switches_;   // These are under way.
  time_point wakes_at_ = time_point::max();
};

} // namespace troupe::sql
