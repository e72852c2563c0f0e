/// The user accounts of MariaDB and MySQL, and how the SQL proxy checks a login against them.
#pragma once

#include "actors/base/random.hpp"
#include "router/sql/protocol/login.hpp"
#include "router/sql/protocol/packet.hpp"
#include "router/sql/protocol/result.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace troupe::sql {

/// utf8mb4, which all servers and clients know. troupe's own connections have it.
inline constexpr auto own_charset = std::uint8_t{45};

/// One account of a MySQL server.
struct account_host {
  std::string host;
  std::string method; ///< The authentication plugin.
  bool has_password = false;
  bool requires_tls = false;
};

/// What the servers know about a user name. There may be one account for each host.
struct account {
  std::vector<std::string> passwords;        ///< The hashes that the servers store.
  std::vector<std::string> locked_passwords; ///< The hashes of locked accounts.
  std::string other_method; ///< The login method of an account without such a hash.

  std::string rights; ///< A checksum of the global privileges and roles.

  bool ignores_read_only = false; ///< Slaves would accept its writes, so it avoids them.

  std::vector<std::string> tls_passwords{}; ///< The hashes of accounts with REQUIRE SSL.

  // Only for MySQL:
  std::vector<account_host> hosts{};
  std::string stamp{}; ///< Changes with a password, a lock, an expiry or the hosts.
};

/// The query for an account. It has the columns that `read_mariadb_account` expects.
[[nodiscard]] std::string mariadb_account_query(std::string_view user);
[[nodiscard]] account read_mariadb_account(const std::vector<sql_row>& rows);

/// Enough to log in to any server as a client.
struct credentials {
  std::string user;
  std::string key;            ///< SHA1(password).
  std::uint64_t features = 0; ///< The client's capability flags.
  std::uint8_t charset = 0;

  /// A copy of `account::rights`. Servers read global privileges only at login, so after a change,
  /// new clients must not reuse older connections.
  std::string rights{};

  /// The client's IP address, which servers take for the connection's. Empty: they see the node's.
  std::string address{};
  bool is_encrypted = false; ///< The client uses TLS.

  /// `caching_sha2_password` needs the password itself. It must fit `key`, and must never
  /// be logged or stored.
  std::optional<std::string> password{};

  /// Sets `key` and `password`, which together serve both methods.
  void set_password(std::string_view x);

  /// Returns the pool key: connections with equal keys are interchangeable.
  [[nodiscard]] std::string text() const;
};

/// Returns the credentials of a client that has proved `key`.
[[nodiscard]] credentials client_credentials(
  const login_reply& login, std::string key, const sql::account& account);

[[nodiscard]] sql_error
login_denied(std::string_view user, std::string_view address, bool has_password);

[[nodiscard]] std::string draw_challenge(random_source& random); ///< Makes a login nonce.

/// The login of a client, from the greeting to the proof of its password. In front of MySQL,
/// `mysql_login` takes over after the first packet.
class client_login {
public:
  explicit client_login(random_source& random) : random_{random} {}

  /// Returns the first packet of the connection. `client` is the connection id.
  [[nodiscard]] std::string greeting(
    std::string_view version, std::uint32_t client, bool offers_tls,
    std::uint16_t status = status_autocommit, sql_dialect dialect = sql_dialect::mariadb);

  /// Handles a login packet. Returns a reply if the client must send another packet. Otherwise test
  /// `is_malformed`, and then call `check`. `number` is the packet's sequence id.
  [[nodiscard]] std::optional<std::string>
  received(std::string_view payload, std::uint8_t number);

  /// Like `received`, for COM_CHANGE_USER.
  [[nodiscard]] std::optional<std::string>
  change_user(std::string_view payload, std::uint8_t number);

  /// Restores the previous login after a failed COM_CHANGE_USER.
  void restore(login_reply former) { login_ = std::move(former); }

  [[nodiscard]] bool is_malformed() const { return malformed_; }
  [[nodiscard]] const login_reply& login() const { return login_; }
  [[nodiscard]] sql_dialect dialect() const { return dialect_; }
  [[nodiscard]] const std::string& challenge() const { return challenge_; }

  /// Checks whether the client knows the password. The error names its `address`.
  /// @param may_need_tls if false, accounts with REQUIRE SSL are ignored.
  [[nodiscard]] std::variant<credentials, sql_error>
  check(const account& x, std::string_view address, bool may_need_tls = true) const;

private:
  [[nodiscard]] std::string ask_again(std::uint8_t number);

  random_source& random_;
  sql_dialect dialect_ = sql_dialect::mariadb;
  std::string challenge_;
  login_reply login_;
  bool has_names_ = false; // Only the proof is missing.
  bool malformed_ = false;
};

/// Whether MySQL or MariaDB could have an account of this name: it is short, and UTF-8 with
/// at most three bytes for a character. A server may reject the query for another.
[[nodiscard]] bool is_user_name(std::string_view x);

/// Builds the query for a MySQL account, whose result the next function reads.
[[nodiscard]] std::string mysql_account_query(std::string_view user);
[[nodiscard]] account read_mysql_account(const std::vector<sql_row>& rows);

/// Whether an account's host pattern includes this IP address. None: that depends on its DNS name.
[[nodiscard]] std::optional<bool>
host_includes(std::string_view host, std::string_view address);

/// MySQL chooses the account by the node's address. Returns an error unless it would
/// certainly choose the same one for the client's.
/// @param chosen the host of that account.
[[nodiscard]] std::optional<sql_error> host_refusal(
  std::string_view user, const account& x, std::string_view chosen,
  std::string_view address);

} // namespace troupe::sql
