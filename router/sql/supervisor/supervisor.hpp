/// Supervises a group of database servers: decides who is the master, and brings each
/// server to where it belongs.
///
/// Semi-synchronous replication acknowledges a write when one slave has received it.
/// `record::holders` are servers that together have all acknowledged writes. Before a
/// new master is chosen, each of them stops receiving and tells what it has. From then on
/// nobody confirms anything to the old master, so it acknowledges nothing, whether it is
/// dead, paused or isolated. The new master has all that any of them has received. If one
/// of them is missing, the supervisor waits, or an operator accepts what may be lost.
///
/// Each decision is first a conditional write in the catalog. A supervisor that has stood
/// still cannot do harm afterwards: only one connection at a time may send orders to a
/// server (`control_io.hpp`), the next supervisor ends that of its predecessor, and a new
/// connection counts only after its owner has seen in the catalog that it is still in
/// charge.
///
/// The record and what the servers say determine the next step, so a supervisor can take
/// over at any time. `choice.cpp` chooses masters, `holders.cpp` says
/// who has all writes, `next_orders.cpp` brings the servers to their roles,
/// `own_writes.cpp` finds servers with writes that the master lacks,
/// `outdated.cpp` replaces a record that is older than the servers,
/// `commits.cpp` sees to it that the master commits, `outages.cpp` says what deserves an
/// alert, and `requests.cpp` serves operators.
///
/// Does no I/O and is not thread-safe.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/time.hpp"
#include "router/sql/supervisor/orders.hpp"
#include "router/sql/supervisor/record.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace troupe::sql {

struct supervisor_rules {
  duration silent_max = std::chrono::seconds{2}; ///< Then a server counts as down.
  duration check_interval = std::chrono::milliseconds{500};
  duration drain_max = std::chrono::seconds{3};
  /// How long writes wait for a slave when none is there. 0: for ever.
  duration alone_after = std::chrono::seconds{10};
  bool rejoins = true;             ///< A former master, without asking an operator.
  std::uint64_t disk_free_min = 0; ///< With less, a master is replaced if that helps.
  std::string cluster{}; ///< Its id. The record of another one has been restored.
};

/// What an operator wants.
struct group_change {
  enum class kind : std::uint8_t { switchover, rejoin, add, remove, domain };

  std::uint64_t ticket = 0; ///< Returned with the answer.
  kind what = kind::switchover;
  sql_server_id server = 0; ///< 0: the best one, for `switchover`.
  bool accepts_loss = false;
  sql::member member{};     ///< For `add`.
  sql_server_id former = 0; ///< The master before a `switchover`. The supervisor sets it.
  std::uint32_t domain = 0; ///< For `domain`.
};

struct stored_record {
  sql::record record;
  std::uint64_t version = 0;
};

/// The master does not commit.
struct commit_wait {
  duration time{};   ///< So far.
  std::string why{}; ///< And what to do.
};

/// A group or a server is out of service, and an operator should know.
struct outage {
  std::string condition{}; ///< Of the alert.
  std::string subject{};   ///< The group, or the address of the server.
  std::string text{};      ///< What is wrong, and what to do.
  bool is_critical = false;
};

class supervisor {
public:
  struct write {
    sql::record next;
    std::uint64_t expected = 0; ///< The version that it replaces.
  };

  struct answer {
    std::uint64_t ticket = 0;
    error failure{}; ///< None: it is done.
    std::string text{};
  };

  /// At most one operation of the catalog is in progress, and one order and one job for
  /// each server.
  struct output {
    std::optional<write> put;
    bool read = false; ///< The record, from the catalog's master.
    std::vector<server_command> orders;
    /// Commit a write there, beside the orders, because it may wait. `beaten` or `lost`
    /// follows. 0: nowhere.
    sql_server_id heartbeat = 0;
    std::vector<sql::job> jobs;
    std::vector<sql_server_id> disks; ///< Measure how much room they have.
    std::vector<answer> answers;
  };

  /// For `status`.
  struct server_view {
    bool is_connected = false;
    std::optional<member_info> info;
    std::string failure;
    std::optional<std::uint64_t> disk_free_bytes;
    bool is_short_of_disk = false;
    bool receives_nothing = false; ///< Although it is connected and behind.
    std::vector<outage> risks{};   ///< Why a failover could lose writes.
  };

  /// @param self differs for each process and group.
  supervisor(std::string group, std::string self, supervisor_rules rules)
      : group_{std::move(group)}, self_{std::move(self)}, rules_{std::move(rules)} {}

  /// Whether this node has to supervise.
  [[nodiscard]] output leads(bool yes, time_point now);

  // -- from the catalog

  /// None: there is no such group any more.
  [[nodiscard]] output seen(std::optional<stored_record> x, time_point now);
  [[nodiscard]] output written(std::uint64_t version, time_point now);

  /// Somebody else has changed the record, or it cannot be read or written, or perhaps it
  /// has been written.
  [[nodiscard]] output not_written(time_point now);

  // -- from the servers

  /// The only connection that may send orders to the server.
  [[nodiscard]] output connected(sql_server_id id, time_point now);

  /// @param is_refused nothing listens there.
  [[nodiscard]] output
  lost(sql_server_id id, bool is_refused, std::string why, time_point now);
  [[nodiscard]] output checked(sql_server_id id, member_info info, time_point now);

  /// Any other order has ended.
  [[nodiscard]] output ordered(sql_server_id id, const error& failure, time_point now);

  /// A heartbeat has been committed, or has failed.
  [[nodiscard]] output beaten(sql_server_id id, const error& failure, time_point now);

  // -- from the nodes

  [[nodiscard]] output finished(const sql::job& x, const error& failure, time_point now);

  /// None: it is not known.
  [[nodiscard]] output
  measured(sql_server_id id, std::optional<std::uint64_t> free_bytes, time_point now);

  // -- others

  [[nodiscard]] output ask(group_change x, time_point now);
  [[nodiscard]] output tick(time_point now);

  /// Call `tick` then.
  [[nodiscard]] time_point wakes_at() const { return wakes_at_; }

  [[nodiscard]] const std::optional<sql::record>& record() const { return record_; }
  [[nodiscard]] bool is_leading() const { return leads_; }

  /// It leads, and the catalog says so.
  [[nodiscard]] bool is_in_charge() const {
    return leads_ && record_ && record_->supervisor == self_;
  }
  [[nodiscard]] server_view view(sql_server_id id, time_point now) const;

  /// None unless commits have waited for `silent_max`.
  [[nodiscard]] std::optional<sql::commit_wait> commit_wait(time_point now) const;

  /// Leaves out what may be part of an ordinary failover or switchover.
  [[nodiscard]] std::vector<outage> outages(time_point now) const;

private:
  /// InnoDB counts its transactions anew only if nobody has asked for 100 ms.
  static constexpr auto count_interval = duration{std::chrono::milliseconds{120}};

  struct server_state {
    bool is_connected = false;
    bool is_controlled = false;     // Nobody else is in charge since it was connected.
    std::uint64_t connected_in = 0; // The number of the catalog's last operation then.
    bool is_refused = false;
    std::string failure;
    time_point answered_at{};
    std::optional<member_info> info;
    bool is_fresh = false; // No order has changed the facts.
    std::optional<order_kind> busy;
    time_point check_at{};
    time_point order_at{};         // Not before.
    time_point asked_at{};         // When the last order was sent.
    time_point checked_at{};       // When the check that has found the facts was sent.
    time_point confirmed_at{};     // When it replicated and confirmed last.
    std::optional<position> start; // What it had when it began to follow.
    bool has_refused_close = false;
    bool has_ended_clients = false; // In this switch.
    sql_globals to_adopt;           // What has changed at the master.
    std::optional<std::uint64_t> disk_free_bytes;
    time_point disk_at{}; // When it is measured next.
    std::optional<time_point> out_since;

    bool is_beating = false;
    time_point beat_at{}; // Not before.
    std::string beat_failure;
    std::optional<time_point> unproven_since; // The first heartbeat without success.
    std::optional<time_point> stalled_since;  // Commits wait, and none is confirmed.
    time_point acknowledge_at{};              // Not before.
    std::optional<time_point> behind_since;   // It lacks writes, and receives no byte.
    bool receives_nothing = false;
    time_point conform_at{}; // Not before.

    sql_wrong_settings wrong_settings; // The last ones that a check has found.
    std::optional<time_point> wrong_at;
    std::optional<std::uint64_t> unconfirmed_commits; // At the last check.
    std::optional<position> unconfirmed; // Acknowledged, and perhaps at no holder.
    std::optional<time_point> unconfirmed_at;
    std::optional<time_point> stranger_since; // A slave confirms that is no member.

    std::optional<position> had; // When the master's present check was sent.
    bool has_own_writes = false; // That check has not found them.

    std::optional<sql_job_kind> job;
    time_point job_at{}; // Not before.
    std::string job_failure;
    std::uint32_t job_domain = 0; // That the job writes into the options.
    sql_server_id job_source = 0; // Of a copy.
    std::optional<sql_task> finished;
    bool is_replayed = false;
    bool cannot_replay = false;
    std::optional<bool> cuts_log;

    /// The master or the server's data have changed.
    void forget_writes() {
      had.reset();
      unconfirmed.reset();
      has_own_writes = false;
    }
  };

  void decide(output& out, time_point now);
  void decide_record(output& out, time_point now);
  void put(output& out, sql::record next);
  void forget_servers(time_point now);
  void pass_on_globals(sql_server_id id, const member_info& info);
  void plan_wake(time_point now);
  [[nodiscard]] sql::record plan(time_point now) const;
  void finish_tasks(sql::record& next) const;

  // choice.cpp
  void begin_switch(sql::record& next, sql_task of_former) const;
  void replace_master(sql::record& next, time_point now) const;
  void choose(sql::record& next, time_point now) const;
  void give_back(sql::record& next) const;
  void finish_switch(sql::record& next, time_point now) const;
  [[nodiscard]] sql_task task_of_lost_master(const sql::record& x) const;
  [[nodiscard]] bool is_sealed(sql_server_id id) const;
  [[nodiscard]] bool is_missing(sql_server_id id, time_point now) const;
  [[nodiscard]] sql_server_id
  best_candidate(const sql::record& next, const position& all) const;
  void report_missing(sql::record& next, const server_ids& missing) const;

  // holders.cpp
  void serve(sql::record& next, time_point now) const;
  void judge_slaves(sql::record& next) const;
  void reopen_master(sql::record& next) const;
  void leave_full_disk(sql::record& next, time_point now) const;
  [[nodiscard]] bool add_holders(sql::record& next) const;
  void drop_holders(sql::record& next, time_point now) const;
  [[nodiscard]] server_ids kept_holders(const sql::record& x, time_point now) const;
  [[nodiscard]] bool may_keep_only(const sql::record& x, const server_ids& kept) const;
  [[nodiscard]] bool has_confirming_slave(const sql::record& x) const;
  [[nodiscard]] bool needs_master_as_holder(const sql::record& x) const;
  [[nodiscard]] bool is_long_gone(sql_server_id id, time_point now) const;
  [[nodiscard]] bool wants_alone(const sql::record& x, time_point now) const;
  [[nodiscard]] bool is_attached(const sql::record& x, sql_server_id id) const;
  [[nodiscard]] bool is_confirming(const sql::record& x, sql_server_id id) const;
  [[nodiscard]] bool is_silent_slave(sql_server_id id) const;
  [[nodiscard]] bool is_locked_out(sql_server_id id) const;
  [[nodiscard]] server_ids admissible(const sql::record& x, time_point now) const;

  // own_writes.cpp
  void note_positions();
  void compare_positions(const member_info& master);
  void judge_own_writes(member& x) const;
  [[nodiscard]] bool may_follow(sql_server_id id) const;
  [[nodiscard]] bool report_conflict(sql::record& next, const position& all) const;
  [[nodiscard]] bool is_mysql() const { return record_->dialect == sql_dialect::mysql; }

  // outdated.cpp
  void find_master(sql::record& next, time_point now) const;
  void take_master(sql::record& next, sql_server_id id, bool accepts_loss) const;
  [[nodiscard]] bool trusts_record(time_point now) const;
  [[nodiscard]] bool awaits_first_checks(time_point now) const;
  [[nodiscard]] bool is_contradicted() const;
  [[nodiscard]] bool can_commit(const member& x) const;
  [[nodiscard]] std::optional<std::uint64_t> epoch_at(sql_server_id id) const;

  // next_orders.cpp
  void order_next(const member& x, output& out, time_point now);
  void job_next(const member& x, output& out, time_point now);
  [[nodiscard]] std::optional<server_command>
  order_for(const member& x, time_point now) const;
  [[nodiscard]] std::optional<server_command>
  order_for_switch(const member& x, time_point now) const;
  [[nodiscard]] std::optional<server_command>
  order_for_master(const member& x, time_point now) const;
  [[nodiscard]] std::optional<server_command> order_for_slave(const member& x) const;
  [[nodiscard]] std::optional<sql::job> job_for(const member& x, time_point now) const;
  [[nodiscard]] bool must_take_domain(const member& x) const;
  [[nodiscard]] bool must_close_former() const;
  [[nodiscard]] bool may_restart_former(sql_server_id id, time_point now) const;
  [[nodiscard]] sql_server_id donor_for(sql_server_id id) const;

  // commits.cpp
  void beat_next(output& out, time_point now);
  void watch_confirmations(sql_server_id id, time_point now);
  void watch_commits(sql_server_id id, const member_info& info, time_point now);
  [[nodiscard]] bool awaits_disk_of_master(const member_info& slave) const;
  [[nodiscard]] std::optional<server_command>
  order_for_stalled(const sql::record& x, time_point now) const;

  // outages.cpp
  void watch_outages(time_point now);
  [[nodiscard]] std::vector<outage> risks_at(sql_server_id id, time_point now) const;
  [[nodiscard]] bool lacks_master() const;
  [[nodiscard]] bool is_out(const member& x) const;

  // requests.cpp
  [[nodiscard]] error apply(const group_change& x, sql::record& next) const;
  [[nodiscard]] error switch_to(const group_change& x, sql::record& next) const;
  [[nodiscard]] error accept_loss(const group_change& x, sql::record& next) const;
  [[nodiscard]] error change_domain(const group_change& x, sql::record& next) const;
  [[nodiscard]] answer answer_for_domain(const group_change& x) const;
  void answer_switches(output& out);

  [[nodiscard]] const server_state* find(sql_server_id id) const;
  [[nodiscard]] const member_info* info_of(sql_server_id id) const;
  [[nodiscard]] bool is_down(sql_server_id id, time_point now) const;
  [[nodiscard]] bool is_short_of_disk(sql_server_id id) const;
  [[nodiscard]] std::string name_of(const sql::record& x, sql_server_id id) const;

  std::string group_;
  std::string self_;
  supervisor_rules rules_;
  bool leads_ = false;

  std::optional<sql::record> record_; // As the catalog has it.
  std::uint64_t version_ = 0;
  std::optional<sql::record> next_; // Being written.
  std::optional<group_change> applying_;
  std::uint64_t operations_ = 0; // Of the catalog, begun so far.
  bool is_catalog_busy_ = false;
  time_point catalog_at_{}; // Not before.

  std::map<sql_server_id, server_state> servers_;
  std::optional<server_ids> admitted_;  // By the master. None: not known.
  std::optional<server_ids> admitting_; // By an order in progress.
  position newest_;
  time_point leads_since_{};  // When the record got its name.
  time_point phase_since_{};  // Of the record's state.
  time_point had_slave_at_{}; // When a slave confirmed writes last.
  std::optional<time_point> masterless_since_;
  std::vector<group_change> requests_;
  std::vector<group_change> switches_; // Under way.
  time_point wakes_at_ = time_point::max();
};

} // namespace troupe::sql
