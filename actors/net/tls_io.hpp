/// TLS for Redis and HTTP clients, with OpenSSL.
///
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

/// Fails with ec::invalid_config if OpenSSL refuses it, for example because its key is too weak.
[[nodiscard]] expected<tls_context> make_tls_context(const tls_identity& x);

/// A name of 16 bytes, a key for AES-256, and one for HMAC-SHA-256.
inline constexpr auto ticket_key_bytes = std::size_t{80};

/// What a port offers to its clients.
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

  /// Each path names a PEM file with a chain of certificates, a key or both, or a folder with
  /// `privkey.pem` and `fullchain.pem`. The first certificate is the fallback. Fails with
  /// ec::invalid_config, naming the file.
  [[nodiscard]] static expected<std::shared_ptr<const tls_certificates>>
  load(const std::vector<std::string>& paths);

  /// From a text with a certificate, its chain, and then its key. Fails with ec::system.
  [[nodiscard]] static expected<std::shared_ptr<const tls_certificates>>
  from_pem(std::string_view text);

  /// The certificate for a host: its own, then one for `*.` of its domain, then the fallback.
  [[nodiscard]] SSL_CTX* find(std::string_view host) const;

  /// The host names of all certificates.
  [[nodiscard]] std::vector<std::string> hosts() const;

  /// A handshake begins with this context, which has no certificate.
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
  /// @param descriptor of a connected socket that does not block. Stays with the caller.
  tls_session(std::shared_ptr<const tls_certificates> keys, int descriptor);

  /// The side of a client. Takes over `ssl`. `read` performs the handshake.
  tls_session(SSL* ssl, int descriptor);

  /// Lets the client choose HTTP/2 (ALPN). Call it before the first `read`.
  void offer_http2();

  struct result {
    std::size_t bytes = 0;
    bool ended = false;  ///< The peer sends no more.
    bool broken = false; ///< The connection cannot be used any more.
  };

  /// Reads until `size` bytes are there or the socket is empty.
  [[nodiscard]] result read(char* to, std::size_t size);

  /// Sends what the socket accepts. After less than the whole, the next call must begin
  /// with the rest of `text`.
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
