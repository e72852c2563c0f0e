/// Logins by `mysql_native_password`, on both sides.
///
/// A server keeps SHA1(SHA1(password)). The client proves that it knows SHA1(password),
/// its *key*, by `key XOR SHA1(challenge + SHA1(key))`. Whoever has the stored value and
/// one such proof can compute the key, and log in elsewhere. So troupe needs nobody's
/// password.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace troupe::sql {

inline constexpr std::size_t challenge_bytes = 20;

/// SHA1(password), 20 bytes; empty for an account without a password.
[[nodiscard]] std::string password_key(std::string_view password);

/// The client's answer to a challenge.
[[nodiscard]] std::string sql_proof(std::string_view key, std::string_view challenge);

/// Returns the key of a client. None if the proof is wrong.
/// @param stored what the server keeps, as in mysql.user: "*" and 40 hexadecimal digits,
///   or empty for an account without a password.
[[nodiscard]] std::optional<std::string>
proven_key(std::string_view proof, std::string_view challenge, std::string_view stored);

} // namespace troupe::sql
