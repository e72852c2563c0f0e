/// The SQL proxy's planners, one for each kind of statement. Each reads the tokens from
/// `plan_input::first` on, and returns a `plan`: which shards execute what, or a refusal.
#pragma once

#include "router/sql/plan/input.hpp"

#include <cstddef>
#include <optional>

namespace troupe::sql::planning {

// plan.cpp

/// The entry point: chooses the planner by the statement's first keyword.
[[nodiscard]] plan plan_statement(const plan_input& in);

// others.cpp

/// Plans an unparsed statement: refuses it if it may name a sharded table, or else passes it on.
[[nodiscard]] plan plan_unread(const plan_input& in);

/// Plans a statement that uses tables only in the subqueries from `first` on.
[[nodiscard]] plan plan_expressions(const plan_input& in, std::size_t first);

/// Checks stored or compound code, which can run only in the database's original schema, not in its
/// shards. Returns a refusal, or none. The code may write from token `body` on.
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
