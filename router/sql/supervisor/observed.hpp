/// What the supervisor (failover manager) of a SQL replication group knows: the group's *record* of
/// members and roles in the catalog (the cluster's metadata store), and each server's state. Only
/// `supervisor` changes it. To *confirm* is to send a semi-synchronous ack. The *holders* together
/// have all acknowledged writes. A *command* is SQL; a *job* (restart, copy) is a node's work.
#pragma once

#include "actors/base/time.hpp"
#include "router/sql/supervisor/accounts.hpp"
#include "router/sql/supervisor/record.hpp"
#include "router/sql/supervisor/server_command.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

namespace troupe::sql {

struct supervisor_rules {
  duration silent_max = std::chrono::seconds{2}; ///< Then a server counts as down.
  duration check_interval = std::chrono::milliseconds{500};
  duration drain_max = std::chrono::seconds{3}; ///< A switchover's wait for clients.
  /// How long writes wait for a slave when none is there. 0: for ever.
  duration alone_after = std::chrono::seconds{10};
  bool rejoins = true;             ///< A former master needs no operator to rejoin.
  std::uint64_t disk_free_min = 0; ///< With fewer bytes, replace a master if that helps.
  std::string cluster{}; ///< A record with another cluster id has been restored.
};

/// The pause between counts of open transactions: InnoDB recounts only after 100 ms unasked.
inline constexpr auto count_interval = duration{std::chrono::milliseconds{120}};

/// The state of one server. `check_at`, `command_at`, `beat_at`, `acknowledge_at`, `conform_at`
/// and `job_at` are the earliest times for the next step of that kind.
struct observed_server {
  bool is_connected = false;
  bool is_controlled = false;     // No other supervisor took over since the connect.
  std::uint64_t connected_in = 0; // `catalog_operations` at the connect.
  bool is_refused = false;        // Nothing listens at its address.
  std::string failure;
  time_point answered_at{};
  std::optional<member_info> info;  // The result of the last health check.
  bool is_fresh = false;            // No command or job has outdated `info`.
  std::optional<command_kind> busy; // The command in progress.
  time_point check_at{};
  time_point command_at{};
  time_point asked_at{};          // When the last command was sent.
  time_point checked_at{};        // When the check behind `info` was sent.
  time_point confirmed_at{};      // When it replicated and confirmed last.
  std::optional<position> start;  // What it had when it began to follow.
  bool has_refused_close = false; // The command to become read-only has failed.
  bool has_ended_clients = false; // Its clients were disconnected in this switch.
  global_values to_adopt;         // The master's changed globals, to set here.
  std::optional<std::uint64_t> disk_free_bytes;
  time_point disk_at{};                // When it is measured next.
  std::optional<time_point> out_since; // Out of service since then.

  bool is_beating = false; // A heartbeat write is in progress.
  time_point beat_at{};
  std::string beat_failure;
  std::optional<time_point> unproven_since; // The first heartbeat without success.
  std::optional<position> before_beat;      // What it had when its last heartbeat began.
  std::optional<position> before_good_beat; // The same for the last one that succeeded.
  std::optional<time_point> stalled_since;  // Commits wait, and none is confirmed.
  time_point acknowledge_at{};
  std::optional<time_point> behind_since; // It lacks writes, and receives no byte.
  bool receives_nothing = false;          // `behind_since` is `silent_max` old.
  time_point conform_at{};

  sql_wrong_settings wrong_settings;  // The last ones that a check has found.
  std::optional<time_point> wrong_at; // When they were found.
  std::optional<std::uint64_t> unconfirmed_commits; // At the last check.
  std::optional<position> unconfirmed; // Acknowledged, and perhaps at no holder.
  std::optional<time_point> unconfirmed_at;
  std::optional<time_point> stranger_since; // A slave confirms that is no member.

  account_watch accounts;
  bool must_admit = false; // A repair has dropped the accounts of its slaves.
  time_point admitted_at{};
  std::string unlogged; // From the last audit of it as the master.

  std::optional<position> unshared; // What it had as the master at `unshared_since`.
  time_point unshared_since{};
  bool has_lone_writes = false; // No slave has got `unshared`, although it is old.

  std::optional<position> had; // Its GTIDs when the master's check was sent.
  bool has_own_writes = false; // That check showed that the master lacks some of `had`.

  std::optional<server_job_kind> job; // The job in progress.
  time_point job_at{};
  std::string job_failure;
  std::uint32_t job_domain = 0;        // The job writes it into the options.
  member_id job_source = 0;            // The server that the job copies.
  std::optional<member_task> finished; // Done, but still in the record.
  bool is_replayed = false;            // It has applied its relay log since the connect.
  bool cannot_replay = false;
  std::optional<bool> cuts_log; // A restart drops unconfirmed commits. None: unknown.

  /// Discards the GTID comparisons. Call it when the master or the server's data have changed.
  void forget_writes() {
    had.reset();
    before_beat.reset();
    before_good_beat.reset();
    unconfirmed.reset();
    unshared.reset();
    unlogged.clear();
    has_own_writes = has_lone_writes = false;
  }
};

class observed_group {
public:
  observed_group(std::string name, std::string own_name, supervisor_rules given)
      : group{std::move(name)}, self{std::move(own_name)}, rules{std::move(given)} {}

  std::string group; ///< The name of the group.
  std::string self;  ///< The name of this supervisor.
  supervisor_rules rules;
  bool is_leading = false; ///< This node has to supervise.

  std::optional<sql::record> record{};  ///< The record as the catalog has it.
  std::optional<sql::record> pending{}; ///< The record that is being written.
  std::uint64_t catalog_operations = 0; ///< Counts the reads and writes that have begun.

  std::map<member_id, observed_server> servers{};
  std::optional<server_ids> admitted{};  ///< The slaves that may connect. None: unknown.
  std::optional<server_ids> admitting{}; ///< Those that a command in progress admits.
  position newest{};         ///< The newest acknowledged writes that were seen.
  time_point leads_since{};  ///< When the record got the name of this supervisor.
  time_point phase_since{};  ///< When the record got its present state.
  time_point had_slave_at{}; ///< When a slave confirmed writes last.
  std::optional<time_point> masterless_since{};

  /// Set when this supervisor takes charge, and cleared by `forget_servers`. Unlike `is_in_charge`,
  /// it stays true while the supervisor reads the record again after a failed request.
  bool has_taken_charge = false;

  // -- events: each `note_` function updates the fields above

  /// Resets the observations of all servers, which another supervisor may have outdated.
  void forget_servers(time_point now);

  void note_record_read(sql::record x, time_point now);
  void note_record_written(time_point now); ///< `pending` becomes `record`.
  void note_connected(member_id id, time_point now);
  void note_lost(member_id id, bool is_refused, std::string why, time_point now);
  void note_check(member_id id, member_info info, time_point now);
  void note_audit(member_id id, const server_audit& audit, time_point now);
  void note_command_start(const server_command& x, time_point now);
  void note_command_end(member_id id, const error& failure, time_point now);
  void note_heartbeat_end(member_id id, const error& failure);
  void note_job_end(const sql::job& job, const error& failure, time_point now);

  /// Notes since when the group has no master, and since when each server is out of service.
  void watch_outages(time_point now);

  // -- queries

  /// Whether this node has to supervise, and the record names this supervisor.
  [[nodiscard]] bool is_in_charge() const {
    return is_leading && record && record->supervisor == self;
  }
  [[nodiscard]] bool is_mysql() const { return record->dialect == sql_dialect::mysql; }
  [[nodiscard]] const observed_server* find(member_id id) const;

  /// Returns the record with the latest `record::committed` that this supervisor knows.
  /// @pre `record` is known.
  [[nodiscard]] sql::record current_record() const;

  /// Returns the result of the server's last check, or null if it may be stale.
  [[nodiscard]] const member_info* info_of(member_id id) const;

  /// Whether it is disconnected, and refuses connections or has been silent for `rules.silent_max`.
  [[nodiscard]] bool is_down(member_id id, time_point now) const;
  [[nodiscard]] bool is_short_of_disk(member_id id) const;

  /// Whether the server lacks transactions that `record::committed` lists for it. That happens if
  /// it is started from an old snapshot of its disk, for example.
  [[nodiscard]] bool has_old_data(member_id id) const;

  /// Whether the server replicates from the master of `x`.
  [[nodiscard]] bool is_attached(const sql::record& x, member_id id) const;

  /// Whether the slave is a holder and confirms writes now. A MySQL slave with writes of its
  /// own goes on, but does not count: it must not become a master or be copied.
  [[nodiscard]] bool is_confirming(const sql::record& x, member_id id) const;

  [[nodiscard]] bool has_confirming_slave(const sql::record& x) const;

  /// Whether the server confirms nothing until it is told to.
  [[nodiscard]] bool is_silent_slave(member_id id) const;

  /// Whether the master refuses the slave. Otherwise it could confirm writes after leaving.
  [[nodiscard]] bool is_locked_out(member_id id) const;

  /// Whether the master has all writes of a MySQL slave. MariaDB checks that itself.
  /// @pre `info_of(id)` is not null.
  [[nodiscard]] bool may_follow(member_id id) const;

private:
  void begin_waiting(time_point now);
  void pass_on_globals(member_id id, const member_info& info);
  void note_positions();
  void compare_positions(const member_info& master);
  void watch_confirmations(member_id id, time_point now);
  void watch_lone_writes(const member_info& master, time_point now);
  void note_committed(member_id id);
  void forget_committed();
  void watch_commits(member_id id, const member_info& info, time_point now);
  [[nodiscard]] bool awaits_disk_of_master(const member_info& slave) const;
  [[nodiscard]] bool lacks_master() const;
  [[nodiscard]] bool is_out(const member& x) const;

  // The results of the last checks, for `record->committed`. They outlast the connections.
  std::map<member_id, position> committed_;
  std::uint64_t committed_epoch_ = 0;
};

} // namespace troupe::sql
