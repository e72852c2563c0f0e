/// The persistent state of a *job*: a change, such as DDL, that must reach all schemas of a sharded
/// SQL database. The catalog (the cluster's metadata store) has it under `sql-job/<database>`, so
/// that the next *keeper* (the node that runs jobs) can resume it. DDL is first tried on empty
/// tables in a *trial schema*, and the result is checked against the *rules* for sharded tables.
#pragma once

#include "router/sql/keeper/world.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

inline constexpr auto job_prefix = std::string_view{"sql-job/"};

inline constexpr auto entry_bytes_max = std::size_t{48} << 10; ///< Per catalog entry.

struct job_outcome {
  std::uint64_t job = 0;
  std::optional<sql_error> failure{};
  std::uint64_t map_version = 0; ///< The first sharding map with the job's changes.
  std::uint64_t affected = 0;    ///< Affected rows, summed over the shards.
};

/// A database's current or last job. The numbers of both enums are stored, so keep their order.
struct table_job {
  /// The first four are those of `OpenSqlJob`.
  enum class kind : std::uint8_t {
    define,  ///< Runs DDL in each schema.
    rights,  ///< Copies the grants of the original (home) schema to all schemas.
    copies,  ///< Repairs the copies of global (replicated) tables.
    drop,    ///< Empties the other schemas after DROP DATABASE.
    shard,   ///< Creates the schemas of the shards.
    declare, ///< Sets how a table is distributed (`sql table`).
    unshard  ///< Drops the schemas of the shards.
  };

  enum class state : std::uint8_t {
    ended,
    opening, ///< The trial schema is being prepared.
    open,    ///< The client tries the statement.
    running,
    stopped, ///< It has failed halfway, and waits for a person.
  };

  std::uint64_t number = 0;
  kind what = kind::define;
  state phase = state::ended;
  std::uint64_t ticket = 0;    ///< Random request id, the same in each retry.
  std::string keeper{};        ///< The only keeper that may continue the job.
  std::uint64_t time_us = 0;   ///< NOW() of its statement, in each schema.
  std::uint64_t opened_us = 0; ///< When the job reserved the database.
  std::vector<std::string> tables{};
  std::string statement{};
  std::string settings{}; ///< The client's session variables, as arguments of SET.

  /// Fingerprints (definition checksums) of `tables` in the trial schema, before and after the DDL.
  std::uint32_t model = 0;
  std::uint32_t after = 0;

  /// The fingerprint in each schema before the statement. Empty until the job has passed the
  /// rules. A schema whose fingerprint has changed has executed the statement.
  std::map<std::string, std::uint32_t> before{};

  /// The schemas known to have executed the statement, even if their fingerprint is unchanged.
  std::set<std::string> done{};

  /// Tables for which the rules allow the statement only while they have no rows.
  std::set<std::string> must_be_empty{};
  std::uint64_t affected = 0;

  /// Why the job has stopped. Kept while a client repeats the statement, or tries another.
  std::optional<sql_error> failure{};

  /// The statement that a client tries instead of the failed one, until it has passed the rules.
  std::string remedy{};
  std::string remedy_settings{};

  /// For `declare`. None makes the table an ordinary one.
  std::optional<table_layout> layout{};
  std::string group{}; ///< The group of `layout->schema`.

  std::vector<job_outcome> outcomes{}; ///< How the last jobs ended, the newest last.

  /// The highest job number. Above `number` if other work was done while the job was stopped.
  [[nodiscard]] std::uint64_t last_number() const;

  /// The current attempt's number, for SQL ports. Each retry of a stopped job has its own.
  [[nodiscard]] std::uint64_t attempt_number() const;

  /// Appends to `outcomes`, and drops the oldest ones.
  void add_outcome(job_outcome x);
};

[[nodiscard]] std::string_view to_string(table_job::kind x);
[[nodiscard]] std::string_view to_string(table_job::state x);

/// These decode and encode the catalog entry. `read_job` throws ec::malformed.
[[nodiscard]] table_job read_job(std::string_view value);
[[nodiscard]] std::string print_job(const table_job& x);

} // namespace troupe::sql
