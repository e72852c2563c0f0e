/// Executes DDL and account statements in the SQL proxy, and answers the client. They concern all
/// server groups (each a master with its slaves), or need a background *job* of the cluster's
/// coordinator of sharded databases. The current statement comes from the base class.
#pragma once

#include "router/sql/port/dispatcher_component_io.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace troupe::sql {

class ddl_runner final : public dispatcher_component {
public:
  using dispatcher_component::dispatcher_component;

  /// Tries CREATE, ALTER or the like on an empty schema. A job then applies it to all shards.
  void define();
  /// Runs CREATE DATABASE. Pass no `groups`; a retry passes those that are left to try.
  void create_database(std::vector<std::string> groups);
  void drop_database();   ///< Runs DROP DATABASE; a job empties any shards.
  void show_databases();  ///< Merges SHOW DATABASES of all groups.
  void change_accounts(); ///< Runs CREATE USER, GRANT or the like in all groups.
  /// Starts jobs that resync the global tables (copied to each shard) that the transaction wrote.
  /// Call it when the copies may differ, as after a partial commit. It does not answer the client.
  void repair_copies();

private:
  void
  open_job(job_opening x, std::function<void(std::uint64_t)> opened, outcome_step failed);
  void finish_job(
    const std::string& database, std::uint64_t job,
    const std::function<void(const keeper_reply&)>& done);
  void await_job(const job_wait& x, const std::function<void(const keeper_reply&)>& done);
  void run_job(job_opening::kind what, const outcome_step& done);
};

} // namespace troupe::sql
