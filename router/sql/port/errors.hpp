/// The SQL port's errors for statements that concern several server groups.
#pragma once

#include "router/sql/protocol/result.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

namespace troupe::sql {

/// The code of the error for a `KILL` whose connection does not exist.
inline constexpr auto unknown_thread = 1094;

/// Whether the error of a statement about accounts only says that a group has nothing to change.
[[nodiscard]] bool is_nothing_to_change(const sql_error& x);

/// Whether a statement may have failed because its schema has left the group.
[[nodiscard]] bool is_missing_schema(std::uint16_t code);

/// The error of an UPDATE that assigns the key, if a slot that lacks that key has answered so.
[[nodiscard]] std::optional<sql_error> failure_of_other_slot(const query_result& x);

/// After KILL QUERY.
[[nodiscard]] sql_error query_interrupted();

/// After `max_statement_time`, or MySQL's `max_execution_time`.
[[nodiscard]] sql_error out_of_time(bool is_mysql);

/// A server commits before DDL only if it can parse it, so troupe prepares the DDL first. Given the
/// error of that, returns none if the server would commit, and otherwise the error for the client.
[[nodiscard]] std::optional<sql_error> failure_before_commit(const sql_error& x);

/// The refusal of a statement of which troupe cannot tell whether it commits or rolls back.
[[nodiscard]] sql_error may_end_unseen(std::string_view detail = {});

/// The client has named the schema of a slot.
[[nodiscard]] sql_error slot_is_hidden();

/// The snapshot of the transaction is older than the rows that have arrived in its group.
[[nodiscard]] sql_error moved_in_transaction(std::string_view schema);

} // namespace troupe::sql
