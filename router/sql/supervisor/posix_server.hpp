/// The database servers of this machine as processes. All functions block.
///
/// The node must see their processes and files, and log in through their Unix sockets: it
/// runs as root, or as the user of the servers.
#pragma once

#include "actors/base/error.hpp"
#include "router/sql/supervisor/options_file.hpp"
#include "router/sql/supervisor/record.hpp"

#include <cstdint>
#include <string>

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

} // namespace troupe::sql
