#include "cluster/keys/tls_channel.hpp"

#include "actors/base/assert.hpp"

#include <array>

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

namespace troupe::cluster {

namespace {

constexpr auto other_port_hint
  = ". Or this is no link port (7400 by default), but that of HTTP, Redis or another program";

constexpr auto cipher = "TLS_AES_128_GCM_SHA256";

// As TLS numbers it.
constexpr auto cipher_number = std::array<unsigned char, 2>{0x13, 0x01};

constexpr auto chunk_bytes = std::size_t{16} << 10; // Of a TLS record.

// AES-GCM is not safe for much more with the same key (RFC 8446, 5.5).
constexpr auto key_bytes_max = std::uint64_t{64} << 30;

constexpr auto clock_difference_max = std::int64_t{10}; // In seconds.

// Of the keys whose use is remembered.
constexpr auto uses_max = std::size_t{10'000};

// Of TLS: fatal, protocol version.
constexpr auto alert = std::array<unsigned char, 7>{21, 3, 3, 0, 2, 2, 70};

/// What OpenSSL needs of a key.
SSL_SESSION* session_for(SSL* ssl, const secret& psk) {
  auto* result = SSL_SESSION_new();
  const auto& bytes = psk.reveal();
  TROUPE_ASSERT(
    SSL_SESSION_set1_master_key(
      result, reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size())
      == 1
    && SSL_SESSION_set_cipher(result, SSL_CIPHER_find(ssl, cipher_number.data())) == 1
    && SSL_SESSION_set_protocol_version(result, TLS1_3_VERSION) == 1);
  return result;
}

} // namespace

/// Called by OpenSSL during a handshake.
struct tls_channel::callbacks {
  static tls_channel& of(SSL* ssl) {
    return *static_cast<tls_channel*>(SSL_get_app_data(ssl));
  }

  static int offer_key(
    SSL* ssl, const EVP_MD*, const unsigned char** identity, std::size_t* identity_bytes,
    SSL_SESSION** session) {
    auto& self = of(ssl);
    const auto keys = self.keys_->keys();
    const auto& own = self.own_ = keys->own();
    if (keys->is_of_node())
      self.peer_.cluster_key = keys->cluster_keys().front();
    *identity = reinterpret_cast<const unsigned char*>(own.identity.data());
    *identity_bytes = own.identity.size();
    *session = session_for(ssl, own.psk);
    return 1;
  }

  static int find_key(
    SSL* ssl, const unsigned char* identity, std::size_t identity_bytes,
    SSL_SESSION** session) {
    auto& self = of(ssl);
    auto found = self.keys_->keys()->find(
      {reinterpret_cast<const char*>(identity), identity_bytes});
    if (found) {
      self.peer_ = std::move(found->owner);
      *session = session_for(ssl, found->psk);
    } else {
      self.refused_ = std::move(found.error());
      *session = nullptr; // Without a key there is no certificate either, so this fails.
    }
    return 1;
  }
};

tls_keys::tls_keys(key_ring keys, std::function<std::int64_t()> now_seconds)
    : now_seconds_{std::move(now_seconds)}, keys_{std::make_shared<const key_ring>(
                                              std::move(keys))},
      context_{SSL_CTX_new(TLS_method()), SSL_CTX_free} {
  auto* x = context_.get();
  SSL_CTX_set_min_proto_version(x, TLS1_3_VERSION);
  TROUPE_ASSERT(SSL_CTX_set_ciphersuites(x, cipher) == 1);
  SSL_CTX_set_max_early_data(x, 0);
  SSL_CTX_set_num_tickets(x, 0);
  SSL_CTX_set_session_cache_mode(x, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_mode(x, SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_read_ahead(x, 1); // Fetches all records that have arrived, not one by one.
  SSL_CTX_set_psk_use_session_callback(x, tls_channel::callbacks::offer_key);
  SSL_CTX_set_psk_find_session_callback(x, tls_channel::callbacks::find_key);
}

std::shared_ptr<const key_ring> tls_keys::keys() const {
  const auto guard = std::lock_guard{mutex_};
  return keys_;
}

void tls_keys::replace(key_ring keys) {
  const auto guard = std::lock_guard{mutex_};
  keys_ = std::make_shared<const key_ring>(std::move(keys));
  ++replaced_;
}

void tls_keys::remember(const key_owner& x) const {
  const auto place = std::pair{x.name, x.cluster_key};
  const auto guard = std::lock_guard{mutex_};
  if (
    x.name.empty() || x.role == key_role::join
    || (uses_.size() >= uses_max && !uses_.contains(place)))
    return;
  auto& use = uses_[place];
  // The login of a browser was issued with the key, but ends sooner. The key is still in use.
  const auto ends_sooner
    = x.expires > 0 && (use.owner.expires == 0 || x.expires < use.owner.expires);
  if (use.owner.issued != x.issued || !ends_sooner)
    use.owner = x;
  use.at = now_seconds();
}

std::vector<tls_keys::key_use> tls_keys::uses() const {
  auto result = std::vector<key_use>{};
  const auto guard = std::lock_guard{mutex_};
  for (const auto& [place, use] : uses_)
    result.push_back(use);
  return result;
}

error tls_keys::refusal_of(const key_owner& x) const {
  const auto& name = x.name;
  if (!keys()->accepts(x))
    return fail(
      ec::unauthorized,
      name.empty()
        ? "the cluster key was replaced; copy the present key file to this node"
        : "the key of " + name
            + " ended when the cluster key was replaced; make a new one with "
              "'troupe key make'");
  const auto is_token = x.role == key_role::join;
  const auto key = (is_token ? "the token " : "the key of ") + name;
  if (x.expires > 0 && x.expires <= now_seconds())
    return fail(
      ec::unauthorized, key + " has expired; make a new one with "
                          + (is_token ? "'token' in the shell" : "'troupe key make'"));
  // A revocation made now would not cover it.
  if (x.issued > now_seconds() + clock_difference_max)
    return fail(
      ec::unauthorized,
      key
        + " comes from the future; compare the clock of the machine that "
          "made it with that of this node");
  if (revoked_->covers(x))
    return fail(ec::unauthorized, key + " was revoked");
  return {};
}

tls_channel::tls_channel(std::shared_ptr<const tls_keys> keys, bool dialled)
    : keys_{std::move(keys)}, dialled_{dialled}, ssl_{
                                                   SSL_new(keys_->context()), SSL_free} {
  SSL_set_app_data(ssl_.get(), this);
  SSL_set_bio(ssl_.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  if (!dialled) {
    SSL_set_accept_state(ssl_.get());
    return;
  }
  SSL_set_connect_state(ssl_.get());
  static_cast<void>(SSL_do_handshake(ssl_.get())); // Waits for the answer to its hello.
}

tls_channel::~tls_channel() = default;

error tls_channel::receive(byte_view bytes, byte_buffer& out) {
  BIO_write(SSL_get_rbio(ssl_.get()), bytes.data(), static_cast<int>(bytes.size()));
  if (auto why = advance())
    return why;
  // Not initialised: to clear it would take longer than to decrypt a small message.
  std::array<std::byte, chunk_bytes> content;
  ERR_clear_error();
  // To ask OpenSSL in vain would cost about as much as to decrypt a small message.
  while (open_ && has_input()) {
    auto count = std::size_t{0};
    const auto code = SSL_read_ex(ssl_.get(), content.data(), content.size(), &count);
    append(out, byte_view{content}.first(count));
    if (code == 1)
      continue;
    const auto why = SSL_get_error(ssl_.get(), code);
    if (why == SSL_ERROR_ZERO_RETURN) // Ours never say this; the rest would pile up.
      return fail(ec::link_lost, "the peer has ended the encrypted connection");
    return why == SSL_ERROR_WANT_READ ? error{} : reason();
  }
  return {};
}

/// Whether the peer has sent something that was not decrypted yet.
bool tls_channel::has_input() const {
  return SSL_has_pending(ssl_.get()) == 1
         || BIO_ctrl_pending(SSL_get_rbio(ssl_.get())) > 0;
}

/// Continues the handshake, if it is not complete.
error tls_channel::advance() {
  if (open_)
    return {};
  ERR_clear_error();
  const auto code = SSL_do_handshake(ssl_.get());
  if (code != 1)
    return SSL_get_error(ssl_.get(), code) == SSL_ERROR_WANT_READ ? error{} : reason();
  // A peer without the key could have sent a certificate.
  if (SSL_session_reused(ssl_.get()) != 1)
    return fail(
      ec::unauthorized, std::string{"the peer does not have the cluster key"}
                          + (dialled_ ? other_port_hint : ""));
  open_ = true;
  // There are few links, and each is busy: it keeps its buffers, which speeds up small messages.
  SSL_clear_mode(ssl_.get(), SSL_MODE_RELEASE_BUFFERS);
  return {};
}

/// Says why the connection cannot be used.
error tls_channel::reason() const {
  if (open_)
    return fail(ec::link_lost, "the encrypted connection is damaged");
  if (refused_)
    return refused_;
  const auto what = ERR_GET_REASON(ERR_peek_error());
  if (what == SSL_R_WRONG_VERSION_NUMBER || what == SSL_R_HTTP_REQUEST) {
    // OpenSSL says nothing to a peer without TLS. Ours understand an alert.
    BIO_write(SSL_get_wbio(ssl_.get()), alert.data(), static_cast<int>(alert.size()));
    return fail(
      ec::unauthorized,
      std::string{"the peer uses no key; start it with --key-file or TROUPE_KEY"}
        + (dialled_ ? other_port_hint : ""));
  }
  if (dialled_ && role_in(own_.identity) == key_role::join)
    return fail(
      ec::unauthorized,
      "the token is wrong: it was changed, or belongs to another cluster or to a cluster key "
      "that was replaced; make a new one with 'token' in the shell");
  if (dialled_)
    return fail(
      ec::unauthorized, "the node refuses this key: it is wrong, or the cluster key was "
                        "replaced; ask for a new one, which 'troupe key make' prints");
  return fail(
    ec::unauthorized, "the peer names a key that it does not have; somebody has changed "
                      "the text of a key");
}

void tls_channel::send(byte_view content) {
  TROUPE_ASSERT(open_);
  sent_bytes_ += content.size();
  if (sent_bytes_ > key_bytes_max) {
    sent_bytes_ = 0;
    SSL_key_update(ssl_.get(), SSL_KEY_UPDATE_NOT_REQUESTED);
  }
  auto count = std::size_t{0};
  // Memory accepts everything. If the connection is broken, the reader finds out.
  if (!content.empty())
    static_cast<void>(SSL_write_ex(ssl_.get(), content.data(), content.size(), &count));
}

byte_buffer tls_channel::take_output() {
  auto* from = SSL_get_wbio(ssl_.get());
  auto result = byte_buffer(BIO_ctrl_pending(from));
  if (!result.empty())
    BIO_read(from, result.data(), static_cast<int>(result.size()));
  return result;
}

} // namespace troupe::cluster
