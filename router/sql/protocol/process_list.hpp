/// Cluster-wide SHOW PROCESSLIST and KILL for the SQL proxies ("ports"). Each node has a range of
/// connection ids ("numbers"), above the ids of a database server, which appear in the same list.
#pragma once

#include "router/sql/protocol/arguments.hpp"
#include "router/sql/protocol/result.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::sql {

inline constexpr std::uint32_t first_number = 1U << 30;
inline constexpr std::uint32_t range_size = 1U << 20;  ///< More than `sql.clients_max`.
inline constexpr std::uint32_t range_count = 1U << 10; ///< All numbers are below 2^31.

/// The process list cuts statements to this length.
inline constexpr std::size_t listed_bytes_max = 1'024;

/// Returns the index of a node's range. It depends on other nodes only if their hashes collide.
/// @param nodes a hash for each node, `own` included.
[[nodiscard]] std::uint32_t range_of(std::uint64_t own, std::vector<std::uint64_t> nodes);

struct client_row {
  std::uint32_t number = 0;
  std::string user{};
  std::string host{};
  std::string database{};
  bool is_executing = false;
  std::uint64_t milliseconds = 0; ///< The time since its last command has begun or ended.
  std::string statement{};
  std::uint32_t thread = 0; ///< Its connection at the master. 0: none.
  std::string slave{};      ///< The slave that executes its statement.
};

struct process_list {
  std::vector<client_row> clients{};
  std::vector<std::uint32_t> threads{}; ///< The ports' connections at the master.
  std::optional<std::string> only_of{}; ///< If set, only this user's rows are shown.
};

/// Asks ports for their clients.
struct clients_query {
  std::string servers{}; ///< Ports in front of other servers do not answer.
  std::string master{};  ///< The address of the server whose `threads` are wanted.
  std::optional<kill_request> kill{};   ///< Ends these clients, and lists only them.
  std::optional<std::string> only_of{}; ///< Clients of other users are not ended.
  bool only_locking = false;            ///< Lists only those that may have a named lock.
};

/// Whether a client may list and kill the connections of other users.
struct rights {
  bool sees_all = false;
  bool kills_all = false;
};

/// Reads the result of SHOW GRANTS.
[[nodiscard]] rights read_rights(const std::vector<sql_row>& rows);

/// A query with the columns of `information_schema.processlist`, for the master.
[[nodiscard]] std::string process_table(const process_list& x, bool is_mysql = false);

/// Returns the query that replaces SHOW PROCESSLIST.
[[nodiscard]] std::string
show_process_list(const process_list& x, bool is_full, bool is_mysql = false);

/// The texts before and after an expression that turn the number of a connection at the
/// master into that of its client.
[[nodiscard]] std::pair<std::string, std::string>
owner_expression(const process_list& x, bool is_mysql = false);

} // namespace troupe::sql
