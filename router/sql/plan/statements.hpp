/// The planners of the kinds of statements. Each begins at the word `plan_input::first`.
#pragma once

#include "router/sql/plan/input.hpp"

#include <cstddef>
#include <optional>

namespace troupe::sql::planning {

// plan.cpp

[[nodiscard]] plan plan_sql_statement(const plan_input& in);

// others.cpp

/// For a statement that is not understood.
[[nodiscard]] plan plan_sql_unread(const plan_input& in);

/// For one that uses tables only in the subqueries from `first` on.
[[nodiscard]] plan plan_sql_expressions(const plan_input& in, std::size_t first);

/// For stored or compound code, which can only run in the home schema.
/// @param body the word from which on it may write.
[[nodiscard]] std::optional<plan>
check_sql_program(const plan_input& in, std::size_t body);

[[nodiscard]] plan plan_sql_compound(const plan_input& in);

/// For all that have no planner of their own.
[[nodiscard]] plan plan_sql_other(const plan_input& in);

/// For a text of which only the beginning is known.
[[nodiscard]] plan plan_sql_beginning(const plan_input& in);

// shows.cpp

[[nodiscard]] plan plan_sql_show(const plan_input& in);

/// Also DESCRIBE, and ANALYZE of a statement.
[[nodiscard]] plan plan_sql_explain(const plan_input& in);

// sessions.cpp

/// BEGIN, START, COMMIT, ROLLBACK, SAVEPOINT, RELEASE and XA
[[nodiscard]] plan plan_sql_transaction(const plan_input& in);
[[nodiscard]] plan plan_sql_set(const plan_input& in);
[[nodiscard]] plan plan_sql_use(const plan_input& in);

/// GRANT and REVOKE
[[nodiscard]] plan plan_sql_grant(const plan_input& in);

// settings.cpp

/// Makes a plan obey the settings that concern a statement as a whole, or refuses it.
void apply_sql_settings(const plan_input& in, sql::plan& plan);

// definitions.cpp

/// CREATE, ALTER, DROP, RENAME and TRUNCATE
[[nodiscard]] plan plan_sql_definition(const plan_input& in);

// table_lists.cpp

[[nodiscard]] plan plan_sql_lock(const plan_input& in);
[[nodiscard]] plan plan_sql_flush(const plan_input& in);

/// ANALYZE, CHECK, CHECKSUM, OPTIMIZE and REPAIR
[[nodiscard]] plan plan_sql_maintenance(const plan_input& in);

} // namespace troupe::sql::planning
