/// Builds and classifies the SQL proxy's errors for statements that span several server groups
/// (each a master with its slaves). A *slot* is one shard of a database, stored as a schema.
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

/// Checks the answer to an UPDATE that assigns the sharding key, from a slot that does not own the
/// new key. Returns a refusal if a row matched there, and otherwise the slot's own error, if any.
[[nodiscard]] std::optional<sql_error> failure_of_other_slot(const query_result& x);

[[nodiscard]] sql_error query_interrupted(); ///< The error after KILL QUERY.

/// The error after `max_statement_time`, or MySQL's `max_execution_time`.
[[nodiscard]] sql_error out_of_time(bool is_mysql);

/// A server commits before DDL only if it can parse it, so troupe prepares the DDL first. Given the
/// error of that, returns none if the server would commit, and otherwise the error for the client.
[[nodiscard]] std::optional<sql_error> failure_before_commit(const sql_error& x);

/// The refusal of a statement of which troupe cannot tell whether it commits or rolls back.
[[nodiscard]] sql_error may_end_unseen(std::string_view detail = {});

[[nodiscard]] sql_error slot_is_hidden(); ///< Refuses direct use of a slot's schema.

/// The error if `schema` has moved to a group after the transaction took its snapshot there.
[[nodiscard]] sql_error moved_in_transaction(std::string_view schema);

} // namespace troupe::sql
