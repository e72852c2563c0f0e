/// Installs, restarts, recovers and clones the supervised SQL servers of this machine. All
/// functions block.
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

/// The account of the supervisor.
struct owner {
  std::string user;
  std::string password;
};

/// Runs any job except `copy` on the server `on`. `domain` is the GTID domain of its group.
[[nodiscard]] error run_server_job(
  server_job_kind what, const member& on, std::uint32_t domain, const sql::owner& owner);

/// The data of a running MariaDB server, as a stream.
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

/// Replaces the data of a MariaDB server.
class copy_target : public noncopyable {
public:
  [[nodiscard]] static expected<std::unique_ptr<copy_target>> open(const member& to);

  copy_target(
    member to, int process, int stream, std::unique_ptr<actors::memory_descriptor> errors)
      : to_{std::move(to)}, process_{process}, stream_{stream}, errors_{
                                                                  std::move(errors)} {}
  ~copy_target();

  [[nodiscard]] error write(std::string_view bytes);

  /// All bytes have been written: ends the server, replaces its data, and starts it.
  [[nodiscard]] error finish(std::uint32_t domain);

private:
  [[nodiscard]] error close();

  member to_;
  int process_;
  int stream_;
  std::unique_ptr<actors::memory_descriptor> errors_;
};

// -- the jobs that differ for MySQL

[[nodiscard]] error
install_mysql(const member& on, std::uint32_t domain, const sql::owner& owner);

/// Applies the complete transactions in the relay log of a server that was restarted.
[[nodiscard]] error replay_mysql(const member& on, std::uint32_t domain);

/// Fails if a copy of this server would lack rows.
[[nodiscard]] error check_mysql_donor(const process& x);

/// Erases the data of the server, which then fetches those of `from` by itself.
[[nodiscard]] error clone_mysql(
  const member& on, const member& from, std::uint32_t domain, const sql::owner& owner);

} // namespace troupe::sql
