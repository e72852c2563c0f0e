/// Executes `sql move`, `sql rebalance` and `sql cancel`, which queue or cancel moves of schemas
/// between replication groups. Each returns a sentence for the operator, or throws `known_failure`.
#pragma once

#include "router/sql/keeper/world.hpp"
#include "router/sql/moves/servers.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace troupe::sql {

struct move_requests {
  sql::world& world;       ///< Access to the servers and the cluster's metadata.
  move_servers_maker make; ///< Creates the object that runs a move's preflight check.
  std::vector<std::string> dead_nodes{}; ///< They block a move back to a former group.

  [[nodiscard]] std::string
  move(const std::string& schema, const std::string& group) const;

  /// Spreads the slots (shards) of a database evenly over the server `groups`; empty: over all.
  [[nodiscard]] std::string
  rebalance(const std::string& database, std::vector<std::string> groups) const;

  /// Cancels the move of the schema `name`, or all moves of the sharded database `name`.
  [[nodiscard]] std::string cancel(const std::string& name) const;
};

/// The fewest slots that have to move, with their new groups, so that only `groups` have
/// slots and their numbers differ by at most one.
/// @param slots the present group of each slot.
/// @pre `groups` is not empty, and has no name twice.
[[nodiscard]] std::map<std::uint32_t, std::string>
even_out(const std::vector<std::string>& slots, std::vector<std::string> groups);

} // namespace troupe::sql
