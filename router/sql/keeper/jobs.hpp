/// Schedules the jobs of sharded SQL databases, such as DDL on all shards: one at a time for each
/// database. Runs in fibers on the *keeper*, the coordinating node. All state that matters is in
/// the catalog, the cluster's metadata store. A *stopped* job has failed halfway.
/// A job is written to its catalog entry first, and then named in the sharding map, which keeps
/// schemas from moving to other servers. At the job's end, too, the entry changes first.
#pragma once

#include "router/sql/keeper/work.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace troupe::sql {

struct opened_job {
  std::uint64_t job = 0; ///< The job's number. 0 without `failure`: busy, ask again.
  std::optional<sql_error> failure{};
};

class job_scheduler {
public:
  // -- for SQL ports, which call `open`, `start` and `await` in this order (map/admin.proto)

  /// Reserves the database for a job. `wanted` has the fields of `OpenSqlJob`.
  [[nodiscard]] opened_job
  open(sql::world& world, const std::string& database, table_job wanted);
  /// Runs the opened job in the background, or cancels it if `gives_up`.
  void
  start(sql::world& world, const std::string& database, std::uint64_t job, bool gives_up);
  /// Waits up to a second for the job's outcome. None: ask again.
  [[nodiscard]] std::optional<job_outcome>
  await(sql::world& world, const std::string& database, std::uint64_t job);

  // -- for operators

  /// Waits until no other job runs, and then runs the one that `choose` returns, if any. A
  /// stopped job of the same kind and tables goes on instead. Throws its failure.
  void perform(
    sql::world& world, const std::string& database,
    const std::function<std::optional<table_job>(const spread&)>& choose);

  /// Goes on with a stopped job, or ends it as it is if `abandons`. Throws its failure.
  void resume(sql::world& world, const std::string& database, bool abandons);

  /// Returns the stopped jobs by database, as this keeper has seen them last.
  [[nodiscard]] const std::map<std::string, table_job>& stopped() const {
    return stopped_;
  }

  // -- in the background

  /// Resumes orphaned jobs, as after a failover. Call it about once a second.
  void look_after(sql::world& world);

  /// Copies the grants while a DDL job runs, which may take hours. Returns whether it did.
  bool copy_rights_beside(sql::world& world, const std::string& database);

  /// Returns the cached grants that were last copied to the shards of database `x`.
  [[nodiscard]] grants& copied_rights(sql::world& world, const spread& x);

  /// Drops the cached state, which another keeper may have outdated.
  void forget();

private:
  using turn = std::shared_ptr<void>;

  [[nodiscard]] turn
  take_turn(sql::world& world, const std::string& database, duration timeout);
  [[nodiscard]] bool settle(job_work& x, const turn& own);
  [[nodiscard]] bool begin(job_work& x, table_job next);
  [[nodiscard]] opened_job open_beside_stopped(job_work& x, table_job wanted);
  [[nodiscard]] opened_job prepare(job_work& x);
  void run_later(job_work& x, turn own);
  void run(job_work& x);
  [[nodiscard]] std::optional<sql_error> step(job_work& x, table_job::kind what);
  void stop(job_work& x, sql_error why);
  void close(job_work& x, std::optional<sql_error> why);
  void note(const job_work& x);

  std::set<std::string> busy_;                // Databases whose job a task works on.
  std::map<std::string, std::uint64_t> ends_; // Counts the outcomes.
  std::map<std::string, table_job> stopped_;
  std::map<std::string, grants> rights_;
};

/// The schemas that lack the statement of a job, as far as its entry tells.
[[nodiscard]] std::vector<std::string> schemas_left(const table_job& x);

} // namespace troupe::sql
