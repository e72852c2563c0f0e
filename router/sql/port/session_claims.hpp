/// Ends the sessions that a node has left at a database server when its machine lost power. The
/// server would keep them, with their transactions and locks, for hours.
///
/// A node *claims* each of its sessions: the connection of its health checks holds the named lock
/// `troupe.session.ID`. That connection is never idle for long while the node runs. So all nodes
/// look for sessions whose claim belongs to a silent connection, and kill them.
///
/// The server itself keeps the claims. So they need neither the cluster's membership nor a clock in
/// common, and end with a restart of the server, which reuses ids. Replication and other programs
/// have no claims, and a claim counts only if troupe's own account holds it.
/// Both classes serve one server, and do no I/O.
#pragma once

#include "actors/base/time.hpp"
#include "router/sql/protocol/result.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

using server_thread = std::uint32_t; ///< The id that a server gives to a connection.

/// The time between two searches for orphans. Each search also shows that this node runs.
inline constexpr auto orphan_search_interval = duration{std::chrono::seconds{1}};

/// Keeps this node's claims equal to its sessions. Run one `query` at a time.
class session_claims {
public:
  void opened(server_thread session);
  void closed(server_thread session);

  /// The checks have a new connection, which holds no claims yet.
  void reconnected(server_thread own);

  /// Returns when the checks must connect again at the latest, if they have failed `now`. The
  /// server may have missed the end of their connection. Its silence would orphan live sessions.
  [[nodiscard]] time_point reconnect_by(time_point now) const;

  /// Returns the query that takes and releases claims, or empty if none is due.
  [[nodiscard]] std::string query(time_point now) const;

  /// Takes in the answer to `query`; none if it has failed. Returns a connection to kill: a former
  /// one of this node, whose end the server has missed. Its claims would make live sessions orphans.
  [[nodiscard]] std::optional<server_thread>
  answered(const std::optional<std::vector<sql_row>>& rows, time_point now);

private:
  std::set<server_thread> open_;
  std::set<server_thread> held_;
  server_thread own_ = 0;
  std::vector<server_thread> former_; // The latest connections before `own_`.
  time_point retry_at_{};
};

/// A session whose node is gone.
struct orphan {
  server_thread session = 0;
  std::string node; ///< The address and port from which the node has connected.
  bool operator==(const orphan&) const = default;
};

/// One search is `list_query`, then `listed`, then the query that this returns, then `answered`.
class orphan_search {
public:
  /// A join of information_schema.processlist would need one step only, but a table on disk. Without
  /// the privilege PROCESS, the list has only the connections of troupe's own account.
  static constexpr auto list_query = std::string_view{"SHOW PROCESSLIST"};

  /// Returns the query for the holders of all claims. Empty, if no connection of the account `user`
  /// has been silent for clearly longer than `check_deadline`: that ends the search.
  [[nodiscard]] std::string listed(
    const std::vector<sql_row>& rows, std::string_view user, duration check_deadline);

  /// Returns the sessions to kill. The server measures silence with its wall clock, which may jump.
  /// So all searches of three seconds must have found a session.
  [[nodiscard]] std::vector<orphan>
  answered(const std::vector<sql_row>& rows, time_point now);

private:
  std::map<server_thread, std::string> silent_; // With their addresses.
  std::vector<server_thread> asked_;
  std::map<server_thread, time_point> found_since_;
};

} // namespace troupe::sql
