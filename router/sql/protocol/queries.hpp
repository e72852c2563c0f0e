/// The queries with which the SQL proxy checks the health and GTID position of servers, and the
/// `read_*` parsers of their results. Columns have the same names for MariaDB and MySQL.
#pragma once

#include "actors/base/time.hpp"
#include "router/sql/protocol/dialect.hpp"
#include "router/sql/protocol/group.hpp"
#include "router/sql/protocol/gtid.hpp"
#include "router/sql/protocol/result.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

/// The first query of a check. Its result has one row. `version` is from the server's greeting.
[[nodiscard]] std::string_view info_query(sql_dialect x);
[[nodiscard]] server_info
read_server_info(const sql_row& row, sql_dialect dialect, std::string version);

/// The second query of a check. There is one row for each master that the server follows.
/// `read_replication` completes `to`, which must be a fresh result of `read_server_info`.
[[nodiscard]] std::string_view replication_query(sql_dialect x);
void read_replication(const std::vector<sql_row>& rows, server_info& to);

/// Returns the privilege that `replication_query` needs.
[[nodiscard]] std::string_view replication_right(sql_dialect x);

/// The result of this query changes when a MySQL server defines a table or a view. MariaDB has such
/// a column in `info_query`.
[[nodiscard]] std::string_view mysql_definitions_query();

/// The global settings with which a session begins.
[[nodiscard]] std::string defaults_query(sql_dialect x);

/// Returns a query that waits until a slave has `x`. Its column `late` is 0 on success.
[[nodiscard]] std::string
wait_query(sql_dialect dialect, const position& x, duration within);

/// Looks from another connection for user variables and named locks of a connection to MySQL.
/// An ordinary account cannot see its own.
/// @param connection the server's id of that connection. 0: the one that asks.
[[nodiscard]] std::string mysql_hidden_query(std::uint32_t connection);

/// Whether the result of that query proves that there are none.
[[nodiscard]] bool has_nothing_hidden(const std::optional<std::vector<sql_row>>& rows);

/// Queries the position of the master, before reads that must see all writes.
class master_position {
public:
  /// MariaDB's query. A master that did not log what it replicated has that only in the slave
  /// GTIDs.
  static constexpr auto query = std::string_view{
    "SELECT CONCAT(@@read_only, ';', @@gtid_binlog_pos, ';', @@gtid_slave_pos) AS p"};

  static constexpr auto mysql_query = std::string_view{
    "SELECT CONCAT(@@read_only, ';', @@global.gtid_executed, ';') AS p"};

  /// Reads the complete answer to either. Null: it is an error, or the server is read-only.
  /// The result is valid until the next call.
  [[nodiscard]] const position* read(std::string_view answer, time_point now);

  /// The last position, if the next one is likely to be the same. Otherwise null.
  [[nodiscard]] const position* steady(time_point now) const;

private:
  // Between two writes, all answers are the same.
  std::string answer_;
  std::optional<position> position_;
  std::size_t repeats_ = 0;
  time_point read_at_;
};

} // namespace troupe::sql
