/// The SQL proxy's requests to the keeper, the cluster's coordinator of sharded databases. They
/// reserve AUTO_INCREMENT ids, or run a *job*, which changes all shards: open, start, then wait.
#pragma once

#include "router/sql/map/map.hpp"
#include "router/sql/protocol/packet.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace troupe::sql {

/// Creates a job. It changes the shards only after `job_start`.
struct job_opening {
  /// The job runs DDL, copies privileges, resyncs the tables that each shard has a copy of, or
  /// empties the shards of a dropped database.
  enum class kind : std::uint8_t { define, rights, copies, drop };

  std::string database;
  kind what = kind::define;
  std::vector<std::string> tables{}; ///< The tables that the statement changes.
  std::uint64_t ticket = 0;          ///< Random, and the same in each retry.
  std::string statement{};           ///< The DDL, for `define`.
  std::string settings{}; ///< The client's session settings, as text for `SET`.
};

struct job_start {
  std::string database;
  std::uint64_t job = 0; ///< The `number` from the reply to `job_opening`.
  bool gives_up = false; ///< Cancels the job instead.
};

/// Polls a job. The keeper replies when the job has ended, or after about a second.
struct job_wait {
  std::string database;
  std::uint64_t job = 0;
};

struct id_request {
  std::string database;
  std::string table;
  std::uint64_t count = 0; ///< How many consecutive ids to reserve.
  std::uint64_t above = 0; ///< All new ids must be higher.
  slots_by_id given{};     ///< The ids that the client has supplied, with their shards.
  bool has_table_locks = false; ///< The client has used LOCK TABLES.
};

using keeper_query = std::variant<job_opening, job_start, job_wait, id_request>;

struct keeper_reply {
  std::string unanswered{}; ///< Why the keeper has not answered. Empty: it has.
  std::uint64_t number = 0; ///< The job (0: ask again), or the first id.
  std::optional<sql_error> failure{};
  bool has_ended = false;        ///< The job is over. Otherwise repeat the `job_wait`.
  std::uint64_t map_version = 0; ///< The sharding map version that has the job's changes.
  std::uint64_t affected = 0;    ///< The job's affected rows in all shards.
  std::uint64_t settled = 0; ///< Given ids up to this one need no check at `map_version`.
  bool is_contested = false; ///< Another statement is about to write a given id. Retry.
  std::string locked_index{}; ///< If set, the proxy must search it for duplicate ids.
};

/// Sends a request to the keeper, and calls its second argument once with the reply.
using keeper_caller
  = std::function<void(const keeper_query&, std::function<void(keeper_reply)>)>;

} // namespace troupe::sql
