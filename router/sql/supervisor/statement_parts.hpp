/// What the statements for MariaDB and for MySQL have in common.
#pragma once

#include "router/sql/protocol/table.hpp"
#include "router/sql/supervisor/orders.hpp"
#include "router/sql/supervisor/statements.hpp"

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

namespace troupe::sql {

/// The `server_id` of a slave while its node replays its relay log. A slave skips
/// transactions with its own `server_id`, and may need some of them back.
inline constexpr auto replay_id = std::uint32_t{4'294'967'295};

/// The quoted user with which the server `id` replicates.
[[nodiscard]] std::string replication_user(const order_context& in, sql_server_id id);

/// The query for `sql_script::until_zero`: the connections of slaves that `x` does not admit.
/// Empty if it admits all.
[[nodiscard]] std::string count_refused(const server_command& x, const order_context& in);

/// Only a slave that confirms writes has to have them on its disk at once. Others could not
/// catch up with a busy master.
[[nodiscard]] std::string sync_received(bool at_once);

/// A server ignores transactions that have its own server_id. A former master may have lost
/// some of its own, which it now gets back. So it has a new one whenever it follows.
/// A master gets one too, because it shows the epoch.
[[nodiscard]] std::string take_new_id(const server_command& x, const order_context& in);

/// Limits the session's waits for locks.
[[nodiscard]] std::string limit_lock_waits(const order_context& in);

/// A semi-synchronous slave that asks for the binlog from a place on confirms all before
/// that place. Returns the payload of this command.
[[nodiscard]] std::string binlog_request(const binlog_place& place);

/// Adds the statements that correct `x.wrong_settings`.
void correct_settings(const server_command& x, sql_script& out);

/// The columns that the queries of variables have for both servers, and their `FROM`.
[[nodiscard]] std::string common_columns(sql_dialect x);
[[nodiscard]] member_info read_common_info(const sql_row& variables);

/// The beginning of the last error of replication.
[[nodiscard]] std::string replication_failure(const sql_row& slave);

} // namespace troupe::sql
