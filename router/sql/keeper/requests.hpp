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

/// The only group that has a database which is not sharded. Empty if none has it.
[[nodiscard]] std::string owning_group(sql::world& world, const std::string& database);

std::string
place_database(sql::world& world, const std::string& database, const std::string& group);

/// `slots` may be 0 and `groups` empty, for the defaults.
std::string shard_database(
  sql::world& world, job_scheduler& jobs, const std::string& database,
  std::uint32_t slots, std::vector<std::string> groups);

std::string
unshard_database(sql::world& world, job_scheduler& jobs, const std::string& database);

struct declaration {
  std::string database;
  std::string table;
  std::optional<table_layout::kind> what{}; ///< None: an ordinary table.
  std::string key{};
  std::string group{};
};

std::string
request_declaration(sql::world& world, job_scheduler& jobs, const declaration& x);

} // namespace troupe::sql
