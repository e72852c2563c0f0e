/// The steps of jobs, such as DDL, at the servers of a sharded SQL database. Each step can be
/// repeated after any failure, also by the next keeper (the coordinating node).
/// A *slot* is a schema with one shard of the rows. The *home schema* has the database's own name,
/// and an empty *model* of each sharded table. DDL is first tried on copies of the models in the
/// *trial schema*. A *group* is a master with its slaves. A *global* table is copied to each slot.
#pragma once

#include "router/sql/keeper/grants.hpp"
#include "router/sql/keeper/job.hpp"
#include "router/sql/port/keeper_messages.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::sql {

/// Where the schemas of one sharded database are, according to a snapshot of the sharding map.
struct spread {
  /// Throws ec::not_found if `database` is not sharded.
  spread(sharding_map all, std::string database);

  sharding_map map;
  std::string name;
  std::string home; ///< The group of the home schema.

  [[nodiscard]] const sharded_database& sharded() const { return *map.find(name); }
  [[nodiscard]] std::string group_of(const std::string& schema) const;
  [[nodiscard]] std::vector<std::string> slots() const; ///< Returns the schema names.

  /// The schemas with rows of a table, without the home schema.
  [[nodiscard]] std::vector<std::string> schemas_of(const table_layout& x) const;

  /// The tables that were declared with `sql table`.
  [[nodiscard]] std::vector<std::string> tables() const;

  /// The slots, the schemas that hold one table each, and the trial schema.
  [[nodiscard]] std::vector<std::string> schemas() const;

  [[nodiscard]] std::map<std::string, std::vector<std::string>>
  by_group(const std::vector<std::string>& all) const;

  /// Whether a move has paused the statements on one of the database's schemas.
  [[nodiscard]] bool is_held() const;
};

/// The state of a job that this keeper runs.
class job_work {
public:
  /// Reads the job and the map. The job belongs to this keeper from the first `save` on.
  job_work(sql::world& in, const std::string& name);

  sql::world& world;
  table_job job;
  spread database;

  /// Writes `job`. Throws ec::cancelled if another keeper has taken it over.
  void save();

  /// Changes the map and `database`. Throws ec::cancelled unless the map still names this job.
  void change_map(const std::function<void(sharding_map&, sharded_database&)>& change);

  /// Connects to the group's master, once the statements of former keepers there have ended.
  [[nodiscard]] std::unique_ptr<server_link> control(const std::string& group);

  /// Calls `each` with the groups of `schemas` concurrently, and throws the first failure. Each
  /// call gets a `control` link to one group, and those of `schemas` that the group has.
  void in_groups(
    const std::vector<std::string>& schemas,
    const std::function<void(server_link&, const std::vector<std::string>&)>& each);

private:
  [[nodiscard]] std::uint64_t own_version();

  std::string key_;
  std::uint64_t first_version_ = 0; // The entry had it when it was read.
};

/// Error 1105 with the sentence of `why`.
[[nodiscard]] sql_error error_for(const error& why);

// -- define.cpp

/// Makes the trial schema a copy of the models, and sets `job.model`.
void prepare_trial(job_work& x);

/// Returns the error for a request that is blocked by a job that has failed halfway.
[[nodiscard]] sql_error refusal_for_stopped(const job_work& x);

/// Checks the result of the DDL in the trial schema. Returns a refusal, or fills `job.before`.
[[nodiscard]] std::optional<sql_error> judge_trial(job_work& x);

/// Executes the statement where it is missing. Returns the error of a server.
[[nodiscard]] std::optional<sql_error> define_tables(job_work& x);

// -- layout.cpp

/// Returns a refusal if the ordinary table of that name cannot get `layout`.
[[nodiscard]] std::optional<sql_error> judge_model(
  server_link& home, const spread& database, const std::string& table,
  const table_layout& layout);

/// Creates the database's schemas, with accounts and rights, in their server groups.
void spread_database(job_work& x);
/// Gives the job's table its new layout (`sql table`), at the servers and in the map.
[[nodiscard]] std::optional<sql_error> declare_table(job_work& x);
/// Drops the tables of all its other schemas, after DROP DATABASE in the home schema.
[[nodiscard]] std::optional<sql_error> empty_slots(job_work& x);

/// Drops the schemas, and removes the database from the map.
void gather_database(job_work& x);

/// Returns advice for the operator about rows in the model of a table.
[[nodiscard]] std::string text_for_hidden_rows(const spread& x, const std::string& table);

/// Gives all schemas the rights of the home schema. Returns the conflicts of accounts.
/// @param former the grants that were copied last time; updated to those copied now.
/// @param is_beside another task runs the job, and must keep its connections.
std::vector<std::string> sync_rights(job_work& x, grants& former, bool is_beside = false);

// -- copies.cpp

/// Returns the slots whose copies of a global table differ from the home schema, and makes
/// them equal if `mends`. Writers of the table wait meanwhile.
std::vector<std::string>
compare_copies(sql::world& world, const spread& x, const std::string& table, bool mends);

// -- ids.cpp

/// Raises the table's AUTO_INCREMENT counter to `above`, reserves `count` ids, and returns the
/// first. `former` receives the counter's old value. Throws ec::too_large if the ids are used up.
std::uint64_t reserve_ids(
  sql::world& world, const std::string& database, const std::string& table,
  std::uint64_t count, std::uint64_t above, std::uint64_t* former = nullptr);

/// The name of a unique index that no server can enforce, because it has only the id. Or empty.
[[nodiscard]] std::string
index_across_slots(sql::links& links, const spread& x, const std::string& table);

/// Gives ports (SQL proxies) blocks of AUTO_INCREMENT ids, and checks the ids that clients supply.
///
/// A server sees duplicates only within one slot. So a given id needs each port's promise that it
/// will not write the id elsewhere, and is then looked up in the other slots. An id above the
/// counter needs neither. docs/internals/sql-port.md has the reasoning. Each keeper has one
/// allocator for each table.
class id_allocator {
public:
  /// Answers the rpc `TakeSqlIds`.
  [[nodiscard]] keeper_reply take(sql::world& world, const id_request& x);

private:
  struct finder;

  void find_rows(
    sql::world& world, const sharding_map& map, const id_request& x, keeper_reply& reply);

  std::weak_ptr<finder> finder_;
  std::string index_; // The unique index on only the id, unless the id is the shard key.
  std::uint64_t map_version_ = 0; // At which `index_` was read.
};

} // namespace troupe::sql
