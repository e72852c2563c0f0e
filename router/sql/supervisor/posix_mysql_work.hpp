/// The jobs that differ for a MySQL server of this machine. All functions block.
#pragma once

#include "actors/base/error.hpp"
#include "router/sql/supervisor/posix_server_work.hpp"
#include "router/sql/supervisor/record.hpp"

#include <cstdint>

namespace troupe::sql {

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
