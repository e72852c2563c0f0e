/// A *mark* is a copy of one database's part of the SQL sharding map, in `mysql.troupe_map`. A
/// *group* (a master with its slaves) has a mark for each database of which it has or had a schema.
/// Marks are written after the original map in the catalog, the cluster's metadata store. So a
/// newer mark proves that the catalog was set back, or is that of another cluster. An *adoption*
/// (`adoption.hpp`) then rebuilds the map from the marks.
#pragma once

#include "router/sql/keeper/world.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

/// What a move or an adoption adds to the map's version, so that the jobs and attempts of an
/// outdated catalog do not catch up with it.
inline constexpr auto version_leap = std::uint64_t{1} << 24;

/// A move of a schema to another group renames the source's tables to this prefix and a number.
inline constexpr auto fence_prefix = std::string_view{"troupe_fence_"};

struct mark {
  std::uint64_t version = 0; ///< The version of the map from which it was written.
  std::string group{};       ///< The name that its group has in `part`.
  sharding_map part{};       ///< The schemas and tables of this one database.
};

struct group_info {
  std::string failure{}; ///< Why the group did not answer. If set, the rest is unknown.
  std::vector<std::string> databases{};
  std::map<std::string, mark> marks{}; ///< By database.
  bool is_mysql = false;
  bool keeps_case = true; ///< `lower_case_table_names` is 0.
};

using group_survey = std::map<std::string, group_info>; ///< By group name.

/// Asks all groups concurrently for their databases and marks.
[[nodiscard]] group_survey survey_groups(sql::world& world);

/// The groups that have answered, and have this schema.
[[nodiscard]] std::vector<std::string>
groups_with(const group_survey& all, const std::string& schema);

/// Brings the marks of a group up to the map, except those that are newer. The mark of the database
/// `renewed` gets the map's version even if nothing else has changed.
void write_marks(sql::world& world, server_link& link, std::string_view renewed = {});

/// Throws ec::wrong_state if the group has a newer mark for the database of `schema`.
void check_marks(sql::world& world, server_link& link, const std::string& schema);

} // namespace troupe::sql
