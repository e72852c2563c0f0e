/// Sends statements to a SQL server on this machine, through its Unix socket and its client
/// program. All functions block.
#pragma once

#include "actors/base/time.hpp"
#include "router/sql/protocol/result.hpp"
#include "router/sql/supervisor/record.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::sql {

/// Returns the path of the tool `name` beside the server's binary (as in tarballs), or else `name`.
[[nodiscard]] std::string program_beside(const process& x, const std::string& name);

/// Executes statements, logged in as the SQL account that is named after the node's Unix user. If
/// MySQL refuses that login, tries `root` without a password. Returns one line for each row, with
/// tabs between the values.
[[nodiscard]] expected<std::string> query_locally(
  const process& x, std::string_view statements,
  duration deadline = std::chrono::minutes{1});

/// Like `query_locally`, for statements without a result.
[[nodiscard]] error execute_locally(const process& x, const std::string& statements);

/// Returns the first row of the result, or an empty row. Line breaks in values are removed.
[[nodiscard]] expected<sql_row> query_local_row(const process& x, std::string_view query);

/// Whether an error of `query_locally` means that the server has refused the login.
[[nodiscard]] bool is_refused_login(const error& x);

/// Turns `why`, an error of `query_locally`, into ec::unauthorized with advice for the operator.
[[nodiscard]] error explain_refusal(sql_dialect x, std::uint16_t port, const error& why);

} // namespace troupe::sql
