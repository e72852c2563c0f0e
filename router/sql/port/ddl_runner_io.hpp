/// Executes a SQL client's statements about databases, accounts and the definitions of sharded
/// tables. They concern all server groups, or need a job of the keeper, which is the cluster's
/// coordinator of sharded databases.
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

  /// Tries CREATE, ALTER or the like on an empty schema. A job then applies it to the slots.
  void define();
  /// @param groups those that are left to try, if no group has the database.
  void create_database(std::vector<std::string> groups);
  void drop_database();
  void show_databases();
  void change_accounts();
  /// Starts jobs that repair the copies of the global tables which the transaction has written.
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
