/// What the supervisor (failover manager) of a SQL replication group exchanges with the servers:
/// their replication status, commands that run as SQL, and jobs for the node on their machine.
#pragma once

#include "actors/base/time.hpp"
#include "router/sql/protocol/preconditions.hpp"
#include "router/sql/supervisor/global_settings.hpp"
#include "router/sql/supervisor/record.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::sql {

/// Why a slave does not replicate.
enum class obstacle : std::uint8_t {
  none,
  purged,   ///< Its master has deleted the binlogs that it needs.
  diverged, ///< It has writes that its master lacks.
  broken,   ///< It cannot execute a transaction of its master.
};

/// A place in the binlog of a master.
struct binlog_place {
  std::string file{};
  std::uint64_t offset = 0;
  bool operator==(const binlog_place&) const = default;
};

/// A server's replication status. To *confirm* is to send a semi-synchronous acknowledgement.
struct member_info {
  bool is_read_only = true;
  bool waits_for_slaves = false; ///< A commit waits until a slave has confirmed it.
  bool confirms = false;         ///< As a slave, it confirms what it has received.
  std::optional<actors::address> master{}; ///< Its current or last master.
  bool receives = false;                   ///< Its I/O thread runs.
  bool is_connected = false;               ///< That thread reaches the master.
  bool applies = false;                    ///< Its SQL thread runs.
  position applied{};                      ///< GTIDs, with commits that await a slave.
  position received{};                     ///< Includes what it has applied.
  std::uint64_t transactions = 0;          ///< Open transactions of clients.
  std::optional<duration> lag{};
  sql::obstacle obstacle = sql::obstacle::none;
  std::string failure{};             ///< The server's replication error message.
  binlog_place read_up_to{};         ///< The end of what it has received from its master.
  std::uint64_t waiting_commits = 0; ///< They wait for a slave's confirmation.
  std::uint64_t confirmed_commits = 0; ///< Increases when such a wait ends.
  bool runs_events = false;            ///< Its event scheduler is on.
  global_values globals{};
  std::uint32_t domain = 0;            ///< `gtid_domain_id`
  bool conforms = true;                ///< It has the settings that `conform` makes.
  sql_wrong_settings wrong_settings{}; ///< Those that make a failover unsafe.
  std::uint32_t server_id = 0;
  std::uint64_t confirming_slaves = 0;   ///< Semi-sync slaves, including non-members.
  std::uint64_t unconfirmed_commits = 0; ///< Increases when a wait ends without a slave.
  bool has_given_up = false; ///< Semi-sync is enabled but off, as after a timeout.
  position purged{};         ///< MySQL's GTIDs that are in none of its binlogs.
  bool is_denied = false;    ///< Its master refuses its login.
  std::string version{};
};

enum class command_kind : std::uint8_t {
  check,           ///< Report a `member_info`.
  seal,            ///< Receive nothing more, but apply what has been received.
  open,            ///< Become the master: follow nobody, wait for slaves, accept writes.
  close,           ///< Accept no writes, and run no events.
  admit,           ///< Let only these slaves connect.
  follow,          ///< Replicate from `server_command::master`.
  confirm,         ///< As a slave, confirm what is received from now on.
  wait_for_slaves, ///< Wait for a slave with each commit.
  go_alone,        ///< Wait for no slaves.
  dismiss,         ///< Follow nobody any more.
  /// Release waiting commits by confirming the binlog up to `up_to`. Ends the connection.
  acknowledge,
  stop_events, ///< Turn the event scheduler off.
  adopt,       ///< Change global settings.
  /// Set the group's GTID domain. Disconnects clients, whose sessions would keep the old one.
  take_domain,
  conform, ///< Undo changes of settings on which supervision and moves depend.
  repair, ///< Restore troupe's account, and drop those of the slaves until `admit` or `open`.
};

[[nodiscard]] std::string_view to_string(command_kind x);

/// Sent to a server through the connection that the supervisor has to it.
struct server_command {
  member_id to = 0;
  command_kind what = command_kind::check;
  server_ids slaves{};  ///< For `open` and `admit`.
  member_id master = 0; ///< For `follow`.
  bool flag = false;    ///< `follow`: confirm what is received. `open`: wait for slaves.
  /// For `close` and `follow`: it was the master, so end the connections of its clients.
  /// `read_only` does not stop administrators, and `follow` answers commits that wait.
  bool ends_clients = false;
  binlog_place up_to{};                ///< For `acknowledge`.
  global_values globals{};             ///< For `adopt`.
  sql_wrong_settings wrong_settings{}; ///< `open` and `conform` correct what they can.
  bool operator==(const server_command&) const = default;
};

enum class server_job_kind : std::uint8_t {
  install, ///< Write its settings, restart it, and create the accounts.
  start,   ///< Start it if it has crashed.
  restart, ///< Kill and restart it read-only. MariaDB drops unconfirmed commits.
  replay,  ///< Apply what it had received before it was restarted.
  copy,    ///< Replace its data by those of another server.
  /// Configure restarts to drop unconfirmed commits, for a semi-sync master. MySQL keeps them.
  cut_log,
  keep_log,       ///< Configure restarts to keep all writes.
  repair_account, ///< Restore troupe's account through the socket.
  check_login,    ///< Fail unless the node can use the socket, also after a restart.
};

[[nodiscard]] std::string_view to_string(server_job_kind x);

/// Work on the process or files of the server `to`, done by the troupe node on its machine.
struct job {
  member_id to = 0;
  server_job_kind what = server_job_kind::start;
  member_id from = 0; ///< For `copy`.
  bool operator==(const job&) const = default;
};

} // namespace troupe::sql
