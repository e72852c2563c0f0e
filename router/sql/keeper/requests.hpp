/// Executes `sql place`, `sql shard`, `sql unshard` and `sql table`. Each returns a sentence
/// for the operator when all nodes follow the new sharding map, or throws `known_failure`.
#pragma once

#include "router/sql/keeper/jobs.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace troupe::sql {

inline constexpr auto default_slots = std::uint32_t{32};

/// Returns the one server group that has this unsharded database. Empty if no group has it. Throws
/// if several have it, if any group does not answer, or if there are no groups.
[[nodiscard]] std::string owning_group(sql::world& world, const std::string& database);

/// Chooses the group (a master with its slaves) in which a database will be created.
std::string
place_database(sql::world& world, const std::string& database, const std::string& group);

/// Splits a database into `slots` shards on `groups`. 0 and an empty list select the defaults:
/// `default_slots`, and all groups. The number is at most `slots_max`, and cannot change later.
std::string shard_database(
  sql::world& world, job_scheduler& jobs, const std::string& database,
  std::uint32_t slots, std::vector<std::string> groups);

/// Drops the shards' schemas, which must have no tables, and makes the database an ordinary one.
std::string
unshard_database(sql::world& world, job_scheduler& jobs, const std::string& database);

/// The arguments of `sql table`, which sets how a table is distributed.
struct declaration {
  std::string database;
  std::string table;
  std::optional<table_layout::kind> what{}; ///< None: an ordinary table.
  std::string key{};                        ///< The shard key column, for `split`.
  std::string group{}; ///< The server group that gets the whole table, for `apart`.
};

std::string
request_declaration(sql::world& world, job_scheduler& jobs, const declaration& x);

} // namespace troupe::sql
