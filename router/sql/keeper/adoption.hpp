/// Disaster recovery for sharded SQL: rebuilds the sharding map and the AUTO_INCREMENT counters
/// from the *marks*, the copies of the map that each group (master and slaves) of servers stores.
/// A database whose marks are newer than the map is removed from the map, so that nothing uses it
/// until it is *adopted* (rebuilt). After a restore, the keeper (the coordinating node) adopts it.
/// Otherwise an operator must run `sql adopt`, because another cluster may use the servers.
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
  /// Maps a schema to its group, and "database.table" to its shard key, or `*` if it is replicated.
  std::map<std::string, std::string> values{};
  std::uint32_t slots = 0; ///< The number of shards. 0: not given.
};

/// Adopts all databases that it can. Returns a summary, or throws why some cannot be adopted.
std::string adopt_databases(sql::world& world, const adoption_hints& hints);

/// Throws ec::wrong_state if the database of `schema` waits for its adoption.
void require_adopted(
  sql::world& world, const group_survey& all, const std::string& schema);

/// Keeps the marks up to date, and notices those that are newer than the map.
class mark_watch {
public:
  /// Checks and writes the marks if that is due. Call it about once a second.
  void tick(sql::world& world);

private:
  std::vector<std::uint64_t> seen_; // Versions of entries, and epochs of groups.
  time_point due_{};
  std::set<std::string> alerted_;

  // A catalog can be set back without a change of the map, so each keeper raises the counters.
  std::optional<std::vector<std::string>> uncounted_;
};

} // namespace troupe::sql
