/// Consistency checks of a sharded SQL database: for `sql check`, and periodic ones with repairs.
#pragma once

#include "router/sql/keeper/jobs.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace troupe::sql {

struct check_finding {
  /// "misplaced", "hidden", "definition", "copy", "duplicate" or "counter".
  std::string kind;
  std::string schema;
  std::string table;
  std::string text; ///< Describes the inconsistency for the operator.
};

/// Scans all split (sharded) and global (replicated) tables, and returns the inconsistencies.
/// Raises an AUTO_INCREMENT counter that is too low. `world` gives access to the servers.
[[nodiscard]] std::vector<check_finding>
check_database(sql::world& world, const std::string& database);

/// Stores the text of the alert `sql_check_failed`, so that it survives a failover. Pass the result
/// of `check_database`. The alert ends if that has no kinds but "counter" and "hidden".
void note_findings(
  sql::world& world, const std::string& database, std::vector<check_finding> all);

/// Periodic maintenance: copies changed grants from the database's original (home) schema, repairs
/// the copies of global tables, and looks for stray rows in the empty template tables. It begins a
/// repair job only if something differs, because a job restarts the moves of schemas.
class upkeep {
public:
  explicit upkeep(job_scheduler& jobs) : jobs_{jobs} {}

  /// Does what is due. Call it about once a second.
  void tick(sql::world& world);

private:
  struct database_state {
    time_point rights_at{};
    time_point copies_at{};
    time_point beside_at{}; // For the rights while a job runs.
    std::uint64_t running_job = 0;
    std::uint64_t findings_version = 0;
    std::vector<std::string> failed_rights{}; // The statements of the last attempt.
  };

  void keep_rights(sql::world& world, const spread& x, database_state& state);
  void keep_copies(sql::world& world, const spread& x);

  job_scheduler& jobs_;
  std::map<std::string, database_state> databases_;
  std::uint64_t upsets_ = 0; // Departures of nodes, and switches of masters.
};

} // namespace troupe::sql
