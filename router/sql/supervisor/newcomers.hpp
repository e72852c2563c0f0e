/// Checks whether SQL servers may join a replication group. Joining replaces a server's data with a
/// copy of the group's, so a server that any group already uses is refused.
#pragma once

#include "router/sql/supervisor/record.hpp"

#include <cstdint>
#include <map>
#include <span>
#include <string>

namespace troupe::sql {

/// A server that an operator has named in the shell command `sql init` or `sql add`.
struct new_server {
  std::string name{};              ///< As the operator has written it.
  sql::member member{};            ///< Without a server_id.
  std::string databases_at_risk{}; ///< A copy would erase these without consent.
  bool runs_events = false;        ///< Its event scheduler is on.
  std::string uncopyable{};        ///< Tables whose rows a copy of it would lack.
  sql::position position{};        ///< Its GTIDs. Empty if it has no databases.
  std::uint64_t supervisor = 0;    ///< Connection id of its failover manager. 0: none.
};

using record_map = std::map<std::string, record>; ///< Existing groups, by name.

/// Fails if `x` is a member of the group, under whatever name.
[[nodiscard]] error
check_not_member(const member& x, const std::string& group, const sql::record& record);

/// Fails unless `x` has the group's dialect (MariaDB or MySQL).
[[nodiscard]] error check_dialect(const member& x, sql_dialect of_group);

/// Fails unless all servers may join, and have the dialect of the first one. The error suggests
/// `--overwrite` only if nothing else is wrong.
[[nodiscard]] error
check_newcomers(std::span<const new_server> all, const record_map& groups);

} // namespace troupe::sql
