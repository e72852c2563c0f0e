/// Factories for the SQL *parts*: the modules that a node starts and stops.
#pragma once

#include "actors/parts/part.hpp"

#include <string>

namespace troupe::sql {

/// The SQL proxy: one MySQL address in front of a master and its slaves (a *group*).
[[nodiscard]] parts::part sql_part();

/// Coordinates sharded databases: the placement of shards, DDL and AUTO_INCREMENT ids.
[[nodiscard]] parts::part sql_keeper_part();

/// Answers the rpcs of `sql explain` and `sql check FILE`.
[[nodiscard]] parts::part sql_advice_part();

/// Moves schemas between groups of database servers.
[[nodiscard]] parts::part sql_moves_part();

/// Supervises groups of database servers.
[[nodiscard]] parts::part sql_group_part();

/// Reads the password of `sql.user`. Empty if there is no file. Fails with ec::invalid_config.
[[nodiscard]] expected<std::string> read_sql_password(const std::string& path);

} // namespace troupe::sql
