/// The MySQL handshake: the server's greeting, and the client's reply. The SQL proxy plays both
/// sides. A *method* is an authentication plugin; a *proof* is its response to a random challenge.
#pragma once

#include "router/sql/protocol/dialect.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::sql {

/// The protocol's capability flags. Flags that only shorten answers are omitted, and not offered to
/// clients. The upper 32 bits are MariaDB's extensions.
enum feature : std::uint64_t {
  feature_is_mysql = 1U << 0, ///< The peer has none of MariaDB's flags.
  feature_found_rows = 1U << 1,
  feature_with_database = 1U << 3,
  feature_compression = 1U << 5,
  feature_local_files = 1U << 7,
  feature_protocol_41 = 1U << 9,
  feature_with_tls = 1U << 11,
  feature_secure_login = 1U << 15,
  feature_many_statements = 1U << 16,
  feature_plugin_login = 1U << 19,
  feature_attributes = 1U << 20,
  feature_long_proof = 1U << 21, ///< The proof has a length-encoded size.
  feature_session_tracking = 1U << 23,
  feature_progress = 1ULL << 32,
  feature_bulk = 1ULL << 34,
  feature_extended_types = 1ULL << 35,
};

/// Masks the flags that MariaDB and MySQL share.
inline constexpr auto common_features = std::uint64_t{0xffff'ffff};

/// MariaDB's method of logins. `password.hpp` has MySQL's.
inline constexpr auto login_method = std::string_view{"mysql_native_password"};

struct greeting {
  std::string version;
  std::uint32_t connection = 0; ///< The connection id, which KILL takes.
  std::string challenge;
  std::uint8_t charset = 0;
  bool offers_tls = false;
  std::uint16_t status = 0; ///< The server status flags.
  sql_dialect dialect = sql_dialect::mariadb;
  std::string method{}; ///< The method of the first proof. Empty: `login_method`.
};

/// Returns the payload of troupe's greeting.
[[nodiscard]] std::string greeting_payload(const greeting& x);

/// Reads a server's greeting. None if it is malformed.
[[nodiscard]] std::optional<greeting> read_sql_greeting(std::string_view payload);

/// The size of SSLRequest, the truncated login packet with which a client asks for TLS.
inline constexpr std::size_t tls_request_bytes = 36;

/// Whether the first input of a client is that packet. None: there is too little input.
[[nodiscard]] std::optional<bool> wants_sql_tls(std::string_view input);

struct login_reply {
  std::uint64_t features = 0; ///< `feature` flags.
  std::uint8_t charset = 0;
  std::string user;
  std::string proof;
  std::string database;
  std::string method; ///< The method of `proof`. Empty: `login_method`.
  bool operator==(const login_reply&) const = default;
};

/// Reads a client's reply to the greeting. None if it is malformed.
[[nodiscard]] std::optional<login_reply> read_sql_login(std::string_view payload);

/// Reads COM_CHANGE_USER. `former` is the login that it replaces.
[[nodiscard]] std::optional<login_reply>
read_sql_change_of_user(std::string_view payload, const login_reply& former);

/// Returns the payload of troupe's reply to a server.
[[nodiscard]] std::string login_payload(const login_reply& x);

/// Returns the payload with which troupe asks a server for TLS. `x` needs `feature_with_tls`.
[[nodiscard]] std::string tls_request_payload(const login_reply& x);

/// AuthSwitchRequest: the server asks for a proof by another method, or for another challenge.
struct login_request {
  std::string method;
  std::string challenge;
};

[[nodiscard]] std::string
login_request_payload(std::string_view challenge, std::string_view method = login_method);

/// Parses an AuthSwitchRequest. @pre the payload begins with 0xfe.
[[nodiscard]] login_request read_login_request(std::string_view payload);

} // namespace troupe::sql
