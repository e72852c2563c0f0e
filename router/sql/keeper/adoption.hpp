/// Rebuilds the SQL sharding map and the counters of ids from the *marks*: the copies of the map
/// that the database servers store.
///
/// A database whose marks are newer than the map leaves the map. So no port, job or move uses it
/// until it is *adopted*: after a restore by the keeper (the coordinating node), otherwise by
/// `sql adopt`, because another cluster may use the servers.
#pragma once

#include "router/sql/keeper/marks.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace troupe::sql {

/// What the operator must supply where the marks are incomplete.
struct adoption_hints {
  /// The group of a schema, or for "database.table" its key, or `*` if it is global.
  std::map<std::string, std::string> values{};
  std::uint32_t slots = 0;
};

/// Adopts all databases that it can. Returns a summary, or throws why some cannot be adopted.
std::string adopt_databases(sql::world& world, const adoption_hints& hints);

/// Throws ec::wrong_state if the database of `schema` waits for its adoption.
void require_adopted(
  sql::world& world, const group_survey& all, const std::string& schema);

/// Keeps the marks up to date, and notices those that are newer than the map.
class mark_watch {
public:
  /// Call it about once a second.
  void tick(sql::world& world);

private:
  std::vector<std::uint64_t> seen_; // Versions of entries, and epochs of groups.
  time_point due_{};
  std::set<std::string> alerted_;

  // A catalog can be set back without a change of the map, so each keeper raises the counters.
  std::optional<std::vector<std::string>> uncounted_;
};

} // namespace troupe::sql
