/// The database servers of this machine as processes. All functions block.
///
/// The node must see their processes and files, and log in through their Unix sockets: it
/// runs as root, or as the user of the servers.
#pragma once

#include "actors/base/time.hpp"
#include "router/sql/protocol/result.hpp"
#include "router/sql/supervisor/options_file.hpp"
#include "router/sql/supervisor/record.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::sql {

/// What `sql init` has to know of a server.
struct instance {
  sql::process process{};
  member_id id = 0;
  std::string version{};
  std::string report_host{}; ///< Its option, for servers behind another address.
  std::uint16_t report_port = 0;
  std::string databases{}; ///< Those of users, with commas.
  bool runs_events = false;
  std::string uncopyable{};     ///< Tables whose rows a copy would lack, with commas.
  std::string position{};       ///< Its GTIDs.
  std::uint64_t supervisor = 0; ///< The connection that controls it. 0: none.
};

/// Fails with ec::not_found if none listens on this port, and with ec::unauthorized if it
/// refuses the node's login. Fails with ec::wrong_state if troupe cannot override a setting.
[[nodiscard]] expected<instance> inspect_server(std::uint16_t port);

/// 0 unless it is running.
[[nodiscard]] int process_id(const process& x);

[[nodiscard]] bool is_running(const process& x);

/// Whether it has ended without being told to.
[[nodiscard]] bool has_crashed(const process& x);

/// The room for its data and its binlogs, whichever has less.
[[nodiscard]] expected<std::uint64_t> free_disk_of(const process& x);

/// Ends it with SIGKILL if `at_once`, else in its own order. Returns when it has ended.
[[nodiscard]] error end_server(const process& x, bool at_once);

/// Returns when it answers. Does nothing if it is running.
[[nodiscard]] error start_server(const process& x);

/// For an end and a start that somebody else has caused.
[[nodiscard]] error await_exit(const sql::process& x, int process);
[[nodiscard]] error await_server(const sql::process& x);

/// Also makes a certificate, unless the operator has decided about TLS.
[[nodiscard]] error write_options(const process& x, sql::options options);

/// After a start with these options. Its command line or a later file can contradict them.
[[nodiscard]] error check_options(const member& on, std::uint32_t domain);

// -- statements, through the Unix socket and the client program of a server

/// A server from an archive has its programs beside it, and not in PATH.
[[nodiscard]] std::string program_beside(const process& x, const std::string& name);

/// Executes statements as the account that has the name of the node's user. If MySQL refuses
/// that, as `root` without a password. Returns the values with tabs and newlines.
[[nodiscard]] expected<std::string> query_locally(
  const process& x, std::string_view statements,
  duration deadline = std::chrono::minutes{1});

/// Like `query_locally`, for statements without a result.
[[nodiscard]] error execute_locally(const process& x, const std::string& statements);

/// The first row of a query. Empty if it has none. Values lose their line breaks.
[[nodiscard]] expected<sql_row> query_local_row(const process& x, std::string_view query);

/// Whether the server has refused the login.
[[nodiscard]] bool is_refused_login(const error& x);

/// The failure of `query_locally` as ec::unauthorized, with its remedy.
[[nodiscard]] error explain_refusal(sql_dialect x, std::uint16_t port, const error& why);

} // namespace troupe::sql
