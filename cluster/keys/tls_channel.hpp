/// Encrypts a connection to a cluster node: TLS 1.3 with pre-shared keys and no certificates. Nodes
/// share the *cluster key*, from which the keys of people and programs are derived.
///
/// The channel has no socket. Its owner passes in what the peer has sent, and sends what
/// `take_output` returns. Not thread-safe.
#pragma once

#include "actors/base/bytes.hpp"
#include "actors/base/noncopyable.hpp"
#include "cluster/keys/keys.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

// OpenSSL names them so.
using SSL = struct ssl_st;         // NOLINT(readability-identifier-naming)
using SSL_CTX = struct ssl_ctx_st; // NOLINT(readability-identifier-naming)

namespace troupe::cluster {

/// The keys, revocations and OpenSSL context that all connections of a process share. Thread-safe.
class tls_keys {
public:
  /// `now_seconds` is the time of day, in seconds since 1970.
  tls_keys(key_ring keys, std::function<std::int64_t()> now_seconds);

  [[nodiscard]] std::shared_ptr<const key_ring> keys() const;
  [[nodiscard]] std::int64_t now_seconds() const { return now_seconds_(); }

  /// Installs new keys after a rotation. Connections that use a dropped key close soon.
  void replace(key_ring keys);

  /// Returns an error if the key has expired, or was revoked or replaced.
  [[nodiscard]] error refusal_of(const key_owner& x) const;

  /// Records for `uses` that `x` has just used its key.
  void remember(const key_owner& x) const;

  struct key_use {
    key_owner owner;
    std::int64_t at = 0; ///< In seconds since 1970.
  };

  /// The last use of each person's key, for each cluster key, since this process has started.
  [[nodiscard]] std::vector<key_use> uses() const;

  /// Changes when keys were revoked or replaced.
  [[nodiscard]] std::uint64_t version() const { return replaced_ + revoked_->version(); }

  /// The revocation list, which all users of this object share.
  [[nodiscard]] revocations& revoked() const { return *revoked_; }
  [[nodiscard]] SSL_CTX* context() const { return context_.get(); }

private:
  std::function<std::int64_t()> now_seconds_;
  mutable std::mutex mutex_; // Guards the next two.
  std::shared_ptr<const key_ring> keys_;
  // By name and cluster key.
  mutable std::map<std::pair<std::string, std::string>, key_use> uses_;
  std::atomic<std::uint64_t> replaced_ = 0;
  std::unique_ptr<revocations> revoked_ = std::make_unique<revocations>();
  std::unique_ptr<SSL_CTX, void (*)(SSL_CTX*)> context_;
};

class tls_channel : public noncopyable {
public:
  /// @param dialled Whether this process has made the connection.
  tls_channel(std::shared_ptr<const tls_keys> keys, bool dialled);
  ~tls_channel();

  /// Whether the handshake is complete, so that `send` may be called.
  [[nodiscard]] bool is_open() const { return open_; }

  /// The owner of the peer's key. The key may be expired or revoked: ask `tls_keys::refusal_of`. A
  /// node that was dialled has the same key as this process.
  /// @pre `is_open()`.
  [[nodiscard]] const key_owner& peer() const { return peer_; }

  /// Continues the handshake with the peer's `bytes`, or decrypts them and appends to `out`. Fails
  /// with ec::unauthorized and advice if the peer has no valid key.
  [[nodiscard]] error receive(byte_view bytes, byte_buffer& out);

  void send(byte_view content); ///< Encrypts `content` for `take_output`.

  /// Returns bytes for the peer. Call it after the constructor, and after each `receive` or `send`.
  [[nodiscard]] byte_buffer take_output();

private:
  friend class tls_keys;
  struct callbacks;

  [[nodiscard]] bool has_input() const;
  [[nodiscard]] error advance();
  [[nodiscard]] error reason() const;

  std::shared_ptr<const tls_keys> keys_;
  shared_key own_; // What this process has offered.
  bool dialled_;
  std::unique_ptr<SSL, void (*)(SSL*)> ssl_;
  bool open_ = false;
  std::uint64_t sent_bytes_ = 0; // With the present key.
  key_owner peer_;
  error refused_; // Why the peer's key was refused.
};

} // namespace troupe::cluster
