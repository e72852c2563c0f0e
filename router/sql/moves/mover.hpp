/// Executes the queued moves of SQL schemas between replication groups, one at a time, and retries
/// those that fail. Runs in a fiber on the master of the catalog, the metadata shard.
#pragma once

#include "actors/base/time.hpp"
#include "router/sql/keeper/world.hpp"
#include "router/sql/moves/move.hpp"
#include "router/sql/moves/servers.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace troupe::sql {

class mover {
public:
  mover(sql::world& world, const move_config& config, move_servers_maker make)
      : world_{world}, config_{config}, make_{std::move(make)} {}

  /// Executes moves until nothing is left to do. Throws if it cannot read the catalog.
  void run();

private:
  struct retry {
    std::string subject{};
    int failures = 0; // In a row.
    time_point failed_at{};
  };

  [[nodiscard]] const schema_move* next_of(const std::vector<schema_move>& moves);
  [[nodiscard]] bool is_rested(const schema_move& x, bool is_held) const;
  void advance(const schema_move& x);
  void forget(const schema_move& x);
  void note(const schema_move& x, const error& why);

  sql::world& world_;
  move_config config_;
  move_servers_maker make_;
  std::map<std::uint64_t, retry> retries_; // By the ids of the moves that have failed.
};

/// Runs forever, and alerts on tables left by a move that the catalog has forgotten, as after a
/// restore. It does not drop them, because nothing proves that their move has succeeded.
[[noreturn]] void watch_archives(sql::world& world);

} // namespace troupe::sql
