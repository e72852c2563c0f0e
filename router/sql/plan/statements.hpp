/// The planner for sharded SQL by kind of statement. Each function begins at `plan_input::first`.
#pragma once

#include "router/sql/plan/input.hpp"

#include <cstddef>
#include <optional>

namespace troupe::sql::planning {

// plan.cpp

[[nodiscard]] plan plan_statement(const plan_input& in);

// others.cpp

/// Plans a statement that is not understood.
[[nodiscard]] plan plan_unread(const plan_input& in);

/// Plans a statement that uses tables only in the subqueries from `first` on.
[[nodiscard]] plan plan_expressions(const plan_input& in, std::size_t first);

/// Checks stored or compound code, which can only run in the home schema.
/// @param body the word from which on it may write.
[[nodiscard]] std::optional<plan> check_program(const plan_input& in, std::size_t body);

[[nodiscard]] plan plan_compound(const plan_input& in);

/// Plans the statements that have no planner of their own.
[[nodiscard]] plan plan_other(const plan_input& in);

/// Plans a text of which only the beginning is known.
[[nodiscard]] plan plan_beginning(const plan_input& in);

// shows.cpp

[[nodiscard]] plan plan_show(const plan_input& in);

/// Plans EXPLAIN, DESCRIBE, and ANALYZE of a statement.
[[nodiscard]] plan plan_explain(const plan_input& in);

// sessions.cpp

/// BEGIN, START, COMMIT, ROLLBACK, SAVEPOINT, RELEASE and XA
[[nodiscard]] plan plan_transaction(const plan_input& in);
[[nodiscard]] plan plan_set(const plan_input& in);
[[nodiscard]] plan plan_use(const plan_input& in);

/// GRANT and REVOKE
[[nodiscard]] plan plan_grant(const plan_input& in);

// settings.cpp

/// Makes a plan obey the settings that concern a statement as a whole, or refuses it.
void apply_settings(const plan_input& in, sql::plan& plan);

// definitions.cpp

/// CREATE, ALTER, DROP, RENAME and TRUNCATE
[[nodiscard]] plan plan_definition(const plan_input& in);

// table_lists.cpp

[[nodiscard]] plan plan_lock(const plan_input& in);
[[nodiscard]] plan plan_flush(const plan_input& in);

/// ANALYZE, CHECK, CHECKSUM, OPTIMIZE and REPAIR
[[nodiscard]] plan plan_maintenance(const plan_input& in);

} // namespace troupe::sql::planning
