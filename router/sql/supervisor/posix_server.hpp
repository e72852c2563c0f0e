/// Inspects, starts, stops and configures this machine's SQL servers, for automatic failover.
/// All functions block. The node must see the servers' processes and files, and log in
/// through their Unix sockets: it runs as root, or as the user of the servers.
#pragma once

#include "actors/base/time.hpp"
#include "router/sql/supervisor/options_file.hpp"
#include "router/sql/supervisor/record.hpp"

#include <chrono>
#include <cstdint>
#include <string>

namespace troupe::sql {

/// What the shell command `sql init` must know of a server to put it into a replication group.
struct instance {
  sql::process process{}; ///< Its command line, user and paths.
  member_id id = 0;       ///< Its present `server_id`.
  std::string version{};
  std::string report_host{}; ///< The advertised host, if behind another address.
  std::uint16_t report_port = 0;
  std::string databases{};      ///< The user databases, separated by commas.
  bool runs_events = false;     ///< Its event scheduler is on.
  std::string uncopyable{};     ///< Tables whose rows a copy would lack, with commas.
  std::string position{};       ///< Its GTIDs.
  std::uint64_t supervisor = 0; ///< Connection id of its failover manager. 0: none.
};

/// Inspects the server on `port`. Fails with ec::not_found if there is none, ec::unauthorized if it
/// refuses the node's login, and ec::wrong_state if troupe cannot override a setting.
[[nodiscard]] expected<instance> inspect_server(std::uint16_t port);

/// Returns the server's pid, also while it starts or shuts down, or 0 if it is not running.
[[nodiscard]] int process_id(const process& x);

[[nodiscard]] bool is_running(const process& x);

/// Whether the server has exited without being told to, also by a loss of power.
/// If the caller has found it shut down before, only a pid file counts as the trace of a crash.
[[nodiscard]] bool has_crashed(const process& x, bool was_shut_down);

/// Returns the free bytes on the disk of the data or of the binlogs, whichever has fewer.
[[nodiscard]] expected<std::uint64_t> free_disk_of(const process& x);

/// Returns a copy of `x` with current paths, because an operator may have changed `datadir` since
/// the server joined the group. A stopped server gets the paths in its option files. The copy is
/// unchanged if the server's command line differs from `x.command`. Fails with ec::wrong_state if
/// both the old and the new directory are in use, and neither process has that command line.
[[nodiscard]] expected<process> follow_datadir(const process& x);

/// Fails with ec::wrong_state if the server answers but does not run in the directory `x.data`.
/// Call this before you rely on files in `x.data`. `end_server` and `start_server` call it first.
[[nodiscard]] error check_data_directory(const process& x);

/// Stops the server, with SIGKILL if `at_once` and gracefully otherwise, and waits for its exit.
[[nodiscard]] error end_server(const process& x, bool at_once);

/// Starts the server, and waits until it answers. Does nothing if it is running. Fails with
/// ec::wrong_state if it crashed while using a directory other than `x.data`, which is then stale.
[[nodiscard]] error start_server(const process& x);

/// These only wait, with a timeout: until the pid `process` has exited, or the server answers. The
/// first fails after about 10 minutes. The second fails after `absence_max` without a process,
/// 30 minutes after the crash recovery, or after a day.
[[nodiscard]] error await_exit(const sql::process& x, int process);
[[nodiscard]] error
await_server(const sql::process& x, duration absence_max = std::chrono::seconds{30});

/// Writes troupe's option file for the server, and includes it in any `--defaults-file`. For
/// MariaDB, also creates a certificate, unless the operator has configured or disabled TLS.
[[nodiscard]] error write_options(const process& x, sql::options options);

/// Verifies that a started server uses troupe's options, which arguments or files can override.
[[nodiscard]] error check_options(const member& on, std::uint32_t domain);

} // namespace troupe::sql
