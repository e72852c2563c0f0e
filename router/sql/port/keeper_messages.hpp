/// The SQL port's requests to the keeper, the cluster's coordinator of sharded databases: DDL jobs
/// and AUTO_INCREMENT ids. router/sql/map/admin.proto explains the fields.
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

struct job_opening {
  enum class kind : std::uint8_t { define, rights, copies, drop };

  std::string database;
  kind what = kind::define;
  std::vector<std::string> tables{};
  std::uint64_t ticket = 0; ///< Random, and the same in each retry.
  std::string statement{};
  std::string settings{};
};

struct job_start {
  std::string database;
  std::uint64_t job = 0;
  bool gives_up = false;
};

struct job_wait {
  std::string database;
  std::uint64_t job = 0;
};

struct id_request {
  std::string database;
  std::string table;
  std::uint64_t count = 0;
  std::uint64_t above = 0; ///< All new ids must be higher.
  slots_by_id given{};     ///< The ids that the client has supplied, with their shards.
  bool has_table_locks = false;
};

using keeper_query = std::variant<job_opening, job_start, job_wait, id_request>;

struct keeper_reply {
  std::string unanswered{}; ///< Why the keeper has not answered. Empty: it has.
  std::uint64_t number = 0; ///< The job, or the first id.
  std::optional<sql_error> failure{};
  bool has_ended = false;
  std::uint64_t map_version = 0;
  std::uint64_t affected = 0;
  std::uint64_t settled = 0; ///< Given ids up to this one need no check at `map_version`.
  bool is_contested = false; ///< Another statement is about to write a given id. Retry.
  std::string locked_index{}; ///< The keeper is locked out; the port must search it.
};

/// Calls its second argument once.
using keeper_caller
  = std::function<void(const keeper_query&, std::function<void(keeper_reply)>)>;

} // namespace troupe::sql
