/// Statements for the database servers of this machine, through their Unix sockets and their
/// own client programs. All functions block.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/time.hpp"
#include "router/sql/protocol/table.hpp"
#include "router/sql/supervisor/record.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::sql {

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
