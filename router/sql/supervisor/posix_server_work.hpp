/// Installs, restarts, recovers and clones this machine's SQL servers for their supervisor
/// (failover manager). All functions block. `domain` is the GTID domain of the replication group.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/os/posix_program.hpp"
#include "router/sql/supervisor/record.hpp"
#include "router/sql/supervisor/server_command.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace troupe::sql {

/// The SQL account with which the supervisor logs in.
struct owner {
  std::string user;
  std::string password;
};

/// What earlier jobs have found out about one server. A node forgets it when it restarts.
struct server_history {
  bool was_shut_down = false;
};

/// Runs any job except `copy` on the server `on`. Copies use the classes below or `clone_mysql`.
[[nodiscard]] error run_server_job(
  server_job_kind what, const member& on, std::uint32_t domain, const sql::owner& owner,
  server_history& history);

/// Streams a backup of a running MariaDB server (mariadb-backup). Call `open`, then `read`.
class copy_source : public noncopyable {
public:
  [[nodiscard]] static expected<std::unique_ptr<copy_source>>
  open(const sql::process& from);

  explicit copy_source(
    int process, int stream, std::unique_ptr<actors::memory_descriptor> errors)
      : process_{process}, stream_{stream}, errors_{std::move(errors)} {}
  ~copy_source();

  /// Returns the next chunk, or an empty string at the end. Fails if the copy is incomplete.
  [[nodiscard]] expected<std::string> read();

private:
  int process_; // 0 after its end.
  int stream_;
  std::unique_ptr<actors::memory_descriptor> errors_;
};

/// Fails with ec::wrong_state unless `x.data` is empty, or has the data of a MariaDB server. Call
/// this before a copy erases a directory that only the options name.
[[nodiscard]] error check_erasable(const process& x);

/// Replaces a MariaDB server's data. Call `open`, `write` each chunk of a `copy_source`, `finish`.
class copy_target : public noncopyable {
public:
  [[nodiscard]] static expected<std::unique_ptr<copy_target>> open(const member& to);

  copy_target(
    member to, int process, int stream, std::unique_ptr<actors::memory_descriptor> errors)
      : to_{std::move(to)}, process_{process}, stream_{stream}, errors_{
                                                                  std::move(errors)} {}
  ~copy_target();

  [[nodiscard]] error write(std::string_view bytes);

  /// Stops the server, replaces its data with the received backup, and starts it.
  [[nodiscard]] error finish(std::uint32_t domain);

private:
  [[nodiscard]] error close();

  member to_;
  int process_;
  int stream_;
  std::unique_ptr<actors::memory_descriptor> errors_;
};

// -- the jobs that differ for MySQL

/// Restarts the server with troupe's options, and creates the supervisor's account and tables.
[[nodiscard]] error
install_mysql(const member& on, std::uint32_t domain, const sql::owner& owner);

/// Applies the complete transactions in the relay log of a server that was restarted.
[[nodiscard]] error replay_mysql(const member& on, std::uint32_t domain);

/// Fails if a copy of this server would lack rows.
[[nodiscard]] error check_mysql_donor(const process& x);

/// Replaces the data of `on` with that of `from`, using MySQL's CLONE.
[[nodiscard]] error clone_mysql(
  const member& on, const member& from, std::uint32_t domain, const sql::owner& owner);

} // namespace troupe::sql
