/// The cryptography of MySQL's two authentication methods, for both the client and the server side.
///
/// `mysql_native_password`: A server keeps SHA1(SHA1(password)). The client proves that it knows
/// SHA1(password), its *key*, by `key XOR SHA1(challenge + SHA1(key))`. The stored value and one
/// such proof yield the key, which suffices to log in elsewhere. So troupe needs nobody's password.
///
/// `caching_sha2_password`, MySQL's default: A server stores a salted hash, which only the password
/// itself can be checked against. So the first login is a *full* one: the client sends the
/// password, over TLS or encrypted with the server's RSA key. The server then remembers
/// SHA256(SHA256(password)), the *digest*, and later logins are *fast*: the client sends
/// `SHA256(password) XOR SHA256(digest + challenge)`.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <openssl/types.h>

namespace troupe::sql {

inline constexpr std::size_t challenge_bytes = 20;

/// SHA1(password), 20 bytes; empty for an account without a password.
[[nodiscard]] std::string password_key(std::string_view password);

/// The client's answer to a challenge.
[[nodiscard]] std::string native_proof(std::string_view key, std::string_view challenge);

/// Verifies a native proof, and returns the client's key. None if the proof is wrong.
/// @param stored what the server keeps, as in mysql.user: "*" and 40 hexadecimal digits,
///   or empty for an account without a password.
[[nodiscard]] std::optional<std::string>
proven_key(std::string_view proof, std::string_view challenge, std::string_view stored);

inline constexpr auto sha2_method = std::string_view{"caching_sha2_password"};

/// Payloads between the proof and the end of the login.
inline constexpr auto more_mark = '\x01'; ///< Begins each such payload of the server.
inline constexpr auto fast_login_done = std::string_view{"\x01\x03"};
inline constexpr auto full_login_needed = std::string_view{"\x01\x04"};
inline constexpr auto public_key_wanted = std::string_view{"\x02"};

/// The client's answer to a challenge. Empty for an empty password.
[[nodiscard]] std::string
sha2_proof(std::string_view password, std::string_view challenge);

/// Encrypts the password for a full login without TLS. None if `public_key` is no RSA key in PEM,
/// or too small for the password.
[[nodiscard]] std::optional<std::string> encrypted_password(
  std::string_view password, std::string_view challenge, std::string_view public_key);

/// The key with which a server receives passwords without TLS. Immutable.
class rsa_key {
public:
  /// Makes a new key of 2,048 bits, which takes about 0.2 s. None if OpenSSL cannot.
  [[nodiscard]] static std::optional<rsa_key> make();

  /// Returns the key in PEM.
  [[nodiscard]] const std::string& public_key() const { return public_key_; }

  /// Undoes `encrypted_password`, which takes about 1 ms. None if the input is malformed.
  [[nodiscard]] std::optional<std::string>
  password_in(std::string_view encrypted, std::string_view challenge) const;

private:
  std::shared_ptr<EVP_PKEY> key_;
  std::string public_key_;
};

} // namespace troupe::sql
