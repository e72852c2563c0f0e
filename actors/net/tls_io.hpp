/// TLS with OpenSSL for Redis and HTTP connections: certificates by host name (SNI), and sessions.
/// OpenSSL works on the socket itself and frees its buffers when they are empty, so an idle
/// connection costs little memory.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/secret.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

// OpenSSL names them so.
using SSL = struct ssl_st;         // NOLINT(readability-identifier-naming)
using SSL_CTX = struct ssl_ctx_st; // NOLINT(readability-identifier-naming)

namespace troupe::actors {

struct tls_identity;

/// A certificate with its key, ready for handshakes.
using tls_context = std::shared_ptr<SSL_CTX>;

/// Loads `x` into OpenSSL. Fails with ec::invalid_config if refused, such as for a weak key.
[[nodiscard]] expected<tls_context> make_tls_context(const tls_identity& x);

/// The size of a session ticket key: a 16-byte name, an AES-256 key and an HMAC-SHA-256 key.
inline constexpr auto ticket_key_bytes = std::size_t{80};

/// The certificates and session ticket keys of a listening port.
struct tls_offer {
  std::map<std::string, tls_context, std::less<>> by_host{}; ///< In lower case.
  tls_context fallback{}; ///< For other hosts. Null: their handshakes fail.

  /// The first key encrypts new session tickets, and all decrypt them. Empty: a random key.
  std::vector<secret> ticket_keys{};
};

/// The certificates of a port, each with its key. Immutable.
class tls_certificates {
public:
  /// @pre each ticket key has `ticket_key_bytes`.
  explicit tls_certificates(tls_offer x);

  /// Loads certificates. Each path names a PEM file with a chain, a key or both, or a folder with
  /// `privkey.pem` and `fullchain.pem`. The first certificate is the fallback. Fails with
  /// ec::invalid_config, naming the file.
  [[nodiscard]] static expected<std::shared_ptr<const tls_certificates>>
  load(const std::vector<std::string>& paths);

  /// Loads a PEM text with a certificate, its chain, and then its key. Fails with ec::system.
  [[nodiscard]] static expected<std::shared_ptr<const tls_certificates>>
  from_pem(std::string_view text);

  /// Returns the certificate for `host`: an exact match, else a `*.` wildcard, else the fallback.
  [[nodiscard]] SSL_CTX* find(std::string_view host) const;

  /// The host names of all certificates.
  [[nodiscard]] std::vector<std::string> hosts() const;

  /// Returns the initial context of each handshake, which has no certificate until SNI selects one.
  [[nodiscard]] SSL_CTX* entrance() const { return entrance_.get(); }

  [[nodiscard]] const std::vector<secret>& ticket_keys() const {
    return offer_.ticket_keys;
  }

private:
  tls_offer offer_;
  tls_context entrance_;
};

/// The state of TLS for one connection.
class tls_session {
public:
  /// Starts the server side. `descriptor` is a connected non-blocking socket that the caller owns.
  tls_session(std::shared_ptr<const tls_certificates> keys, int descriptor);

  /// Starts the client side. Takes ownership of `ssl`. `read` performs the handshake.
  tls_session(SSL* ssl, int descriptor);

  /// Lets the client choose HTTP/2 (ALPN). Call it before the first `read`.
  void offer_http2();

  struct result {
    std::size_t bytes = 0; ///< Plaintext bytes read or written.
    bool ended = false;    ///< The peer sends no more.
    bool broken = false;   ///< The connection cannot be used any more.
  };

  /// Performs the handshake if needed, then reads until it has `size` bytes or the socket is empty.
  [[nodiscard]] result read(char* to, std::size_t size);

  /// Sends what the socket accepts. After a partial write, the next call must begin with the rest.
  [[nodiscard]] result write(std::string_view text);

  /// Whether `read` has to wait until the socket accepts output.
  [[nodiscard]] bool reading_needs_output() const { return reading_needs_output_; }

  /// Tells the peer that we send no more.
  void end_output();

private:
  std::shared_ptr<const tls_certificates> keys_; // The handshake uses them.
  std::unique_ptr<SSL, void (*)(SSL*)> ssl_;
  bool reading_needs_output_ = false;
};

} // namespace troupe::actors
