/// Watches and repairs troupe's own accounts on a supervised server. A dump of all databases
/// replaces the tables of accounts. A server uses its former accounts until FLUSH PRIVILEGES or a
/// restart, and connections outlast even that. So an *audit* logs in anew, and reads the tables.
#pragma once

#include "actors/base/time.hpp"
#include "router/sql/protocol/dialect.hpp"
#include "router/sql/protocol/result.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::sql {

inline constexpr auto audit_interval = duration{std::chrono::seconds{2}};

struct server_audit {
  bool is_denied = false;  ///< The server has given an `is_account_error`.
  bool has_account = true; ///< The table has troupe's account, as an administrator.
  std::string created{};   ///< When the table was created. Empty while it has no rows.
  std::string unlogged{};  ///< A MySQL session whose writes may not reach the slaves.
};

/// Whether an error of a server means that an account is missing, locked or without its rights.
[[nodiscard]] bool is_account_error(std::uint16_t code);

[[nodiscard]] std::string audit_query(sql_dialect x, std::string_view user);
[[nodiscard]] server_audit read_audit(const sql_row& row);

/// Returns statements that give troupe's account its password and rights. They switch the binlog
/// of their session off, and MySQL's `super_read_only`. The last one has no semicolon.
[[nodiscard]] std::string
account_repair(sql_dialect x, std::string_view user, std::string_view password);

/// Gives 1 if the tables let the present account log in through the socket without a password.
[[nodiscard]] std::string_view socket_login_query(sql_dialect x);

/// The state of the accounts at one server.
class account_watch {
public:
  /// What has to be done next.
  enum class step : std::uint8_t {
    none,
    repair,      ///< By a command, or through the socket if the supervisor cannot log in.
    use_socket,  ///< That command has failed.
    check_login, ///< The node's own account may have been replaced, too.
  };

  void audited(const server_audit& x, time_point now);

  /// Reports the end of a step. `why` is empty if it has succeeded.
  void ended(step what, std::string why, time_point now);

  /// A copy has other tables, and that is no damage.
  void forget_table() { trusted_ = seen_ = {}; }

  /// Returns `none` during the pause after a failure.
  [[nodiscard]] step due(time_point now) const {
    return now >= due_at_ ? next_ : step::none;
  }
  [[nodiscard]] bool is_damaged() const {
    return next_ == step::repair || next_ == step::use_socket;
  }
  [[nodiscard]] std::optional<time_point> damaged_at() const { return damaged_at_; }
  [[nodiscard]] std::string failure() const;

private:
  step next_ = step::none;
  time_point due_at_{};
  std::optional<time_point> damaged_at_;
  std::string failure_;
  std::uint64_t futile_repairs_ = 0; // Since the last audit that could log in.
  std::string trusted_;              // `created` of the table that has been checked.
  std::string seen_;                 // `created` of the last audit.
};

} // namespace troupe::sql
