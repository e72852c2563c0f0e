/// Verifies passwords for the SQL proxy by logging in to a MySQL server. Runs on the proxy's loop.
#pragma once

#include "actors/base/time.hpp"
#include "router/sql/protocol/account.hpp"
#include "router/sql/protocol/mysql_login.hpp"
#include "router/sql/protocol/packet.hpp"

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace troupe::sql {

class servers;

/// Checks one password of each user at a time. So many clients with the right one cause one
/// login, and those that guess cannot occupy the server.
class password_checks {
public:
  using verdict = std::variant<known_password, sql_error>; ///< Accepted, or refused.

  struct attempt {
    sql::credentials credentials;
    std::string stamp;                        ///< Changes when the account changes.
    std::string address;                      ///< The client's IP address.
    std::function<bool()> has_left;           ///< Whether the client has disconnected.
    std::function<void(const verdict&)> done; ///< Called within about `sql.wait_max`.
    time_point deadline{};                    ///< Set by `check`.
  };

  /// A client that waits because of too many wrong passwords. `has_turn` is false on timeout.
  struct guesser {
    std::string user;
    std::string address;
    std::function<void(bool has_turn)> done; ///< Called within about `sql.wait_max`.
    time_point deadline{};                   ///< Set by `wait_for_turn`.
  };

  /// @pre `servers` outlives it.
  explicit password_checks(sql::servers& servers) : servers_{servers} {}

  void check(attempt x); ///< Queues the attempt; `x.done` gets the verdict.

  /// Calls `x.done` when the rate limit for wrong passwords allows another attempt, or on timeout.
  void wait_for_turn(guesser x);

  /// Retries the attempts for which no server has answered. Call it regularly.
  void sweep();
  void close() {
    users_.clear();
    guessers_.clear();
  }

  [[nodiscard]] known_passwords& known() { return known_; } ///< The accepted passwords.

private:
  struct user_queue {
    std::deque<attempt> waiting;
    bool is_busy = false; ///< A server has the first one.
  };

  void go_on(const std::string& user);
  [[nodiscard]] std::optional<verdict> verdict_without_server(const attempt& x);
  void ask_server(std::size_t server, const sql::credentials& credentials);
  void accepted(std::size_t server, const std::string& user, const known_password& x);
  /// @param stamp of the account at the server that has accepted the password.
  void answered(const std::string& user, const verdict& x, const std::string& stamp = {});

  sql::servers& servers_;
  known_passwords known_;
  std::map<std::string, user_queue> users_;
  std::vector<guesser> guessers_;
};

} // namespace troupe::sql
