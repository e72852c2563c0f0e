/// Authenticates a client of the SQL proxy in front of MySQL servers, after its first packet. A
/// stored `caching_sha2_password` hash does not let troupe check a *proof* (challenge response),
/// and each server needs the password once. So a user's first login at a node sends the password,
/// and a server checks it. Later logins are checked against `known_passwords`.
#pragma once

#include "actors/base/random.hpp"
#include "actors/base/time.hpp"
#include "router/sql/protocol/account.hpp"
#include "router/sql/protocol/login.hpp"
#include "router/sql/protocol/password.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace troupe::sql {

struct known_password {
  std::string key{};                     ///< SHA1(password).
  std::optional<std::string> password{}; ///< Only caching_sha2_password needs it.
  std::string host{}; ///< The host of the account that the server has chosen.
};

/// Remembers, in memory only, the passwords that a server has accepted, and limits wrong ones.
class known_passwords {
public:
  /// Returns the user's cached passwords, valid until the next call. Drops them first if `stamp`
  /// (`account::stamp`) shows that the account has changed.
  [[nodiscard]] std::span<const known_password>
  of(const std::string& user, const std::string& stamp);

  void add(const std::string& user, const std::string& stamp, known_password x);

  /// Whether this user and address may try a password now. After 10 wrong ones: once per second.
  [[nodiscard]] bool
  may_guess(const std::string& user, const std::string& address, time_point now) const;

  void guessed_wrong(const std::string& user, const std::string& address, time_point now);

private:
  struct entry {
    std::string stamp;
    std::vector<known_password> passwords;
  };

  std::map<std::string, entry> users_;

  // By user and address: when all wrong passwords will be forgiven.
  std::map<std::pair<std::string, std::string>, time_point> guesses_;
};

/// One login, without I/O. Call `next` and perform its step, until that is `admitted` or `refused`.
class mysql_login {
public:
  struct client {
    login_reply login{};
    std::string challenge{}; ///< What `login.proof` answers. Empty: needs a new one.
    std::string address{};
    bool is_encrypted = false;
  };

  /// What the node knows of the user in one server group (a master with its slaves).
  struct info {
    const sql::account& account;
    bool is_new = false; ///< The account was read for this login.
    std::span<const known_password> known{};
    bool may_guess = true;     ///< The rate limit for wrong passwords is not reached.
    bool checks_hosts = false; ///< The account's host must match the client's address.
  };

  // The steps that `next` can ask the caller to perform:
  struct ask_client {
    std::string payload; ///< `received` takes the answer.
  };
  struct read_account {};  ///< Reload the account, then call `next` again.
  struct wrong_proof {};   ///< Call `guessed_wrong`, then `next` again.
  struct wait_for_turn {}; ///< Call `next` again as soon as `may_guess` holds.
  struct ask_server {
    sql::credentials credentials; ///< Try them at a server; on success, call `admit`.
  };
  struct admitted {
    sql::credentials credentials;
    bool is_fast = false; ///< The client expects `fast_login_done` before the OK.
  };
  struct refused {
    sql_error why;
    bool is_guess = false; ///< Call `guessed_wrong`.
  };
  using step = std::variant<
    ask_client, read_account, wrong_proof, wait_for_turn, ask_server, admitted, refused>;

  /// Returns the node's key, or null if it has none.
  using key_source = std::function<const rsa_key*()>;

  /// @pre `random` outlives it.
  mysql_login(client x, random_source& random, key_source key)
      : client_{std::move(x)}, random_{random}, key_{std::move(key)} {}

  /// Takes the answer to `ask_client`. Call `next` afterwards.
  void received(std::string_view payload);

  /// Returns the login's next step. After `refused`, it may be called for another server group.
  [[nodiscard]] step next(const info& x);

  /// Returns the final step, after a server has accepted the password of `ask_server`.
  [[nodiscard]] step admit(const info& x, const known_password& password) const;

  /// The error for a wrong password.
  [[nodiscard]] sql_error denial() const;

private:
  enum class stage : std::uint8_t { proof, password, key_wanted, sealed, known };

  [[nodiscard]] step take_proof(const info& x);
  [[nodiscard]] bool can_test_proof(const info& x) const;
  [[nodiscard]] const known_password* sha2_password(const info& x) const;
  [[nodiscard]] step switch_to(std::string_view method);
  [[nodiscard]] std::optional<std::string> native_key(const sql::account& x) const;
  [[nodiscard]] step take_sha2_proof(const info& x);
  [[nodiscard]] step take_password(const info& x);
  [[nodiscard]] step check(const info& x, const known_password& secret) const;
  [[nodiscard]] step deny(const info& x) const;
  [[nodiscard]] sql::credentials
  credentials_of(const sql::account& x, const known_password& secret) const;

  client client_;
  random_source& random_;
  key_source key_;
  stage stage_ = stage::proof;
  std::uint8_t switches_ = 0;
  bool has_sent_key_ = false;
  bool is_counted_ = false; // The proof has been a `wrong_proof`.
  std::string password_;    // Encrypted while the stage is `sealed`.
};

/// The error for a client that `known_passwords::may_guess` stops.
[[nodiscard]] sql_error too_many_guesses(std::string_view user, std::string_view address);

} // namespace troupe::sql
