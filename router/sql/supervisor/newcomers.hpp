/// Decides whether SQL servers may join a group. Their data would be replaced, so a server that
/// some group uses must never pass.
#pragma once

#include "router/sql/supervisor/record.hpp"

#include <cstdint>
#include <map>
#include <span>
#include <string>

namespace troupe::sql {

/// A server that `sql init` or `sql add` names.
struct new_server {
  std::string name{};              ///< As the operator has written it.
  sql::member member{};            ///< Without a server_id.
  std::string databases_at_risk{}; ///< A copy would erase these without consent.
  bool runs_events = false;
  std::string uncopyable{};     ///< Tables whose rows a copy of it would lack.
  sql::position position{};     ///< Empty if it has no databases.
  std::uint64_t supervisor = 0; ///< The connection that controls it. 0: none.
};

using record_map = std::map<std::string, record>; ///< By the name of the group.

/// Fails if `x` is a member of the group, under whatever name.
[[nodiscard]] error
check_not_member(const member& x, const std::string& group, const sql::record& record);

/// Fails unless `x` is a server of the group's dialect.
[[nodiscard]] error check_dialect(const member& x, sql_dialect of_group);

/// Fails unless all servers may join, and have the dialect of the first one. The error suggests
/// `--overwrite` only if nothing else is wrong.
[[nodiscard]] error
check_newcomers(std::span<const new_server> all, const record_map& groups);

} // namespace troupe::sql
