#include "router/sql/protocol/password.hpp"

#include "actors/base/encoding.hpp"

#include <utility>

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>

namespace troupe::sql {

namespace {

std::string digest_by(const EVP_MD* method, std::size_t size, std::string_view bytes) {
  auto result = std::string(size, '\0');
  EVP_Digest(
    bytes.data(), bytes.size(), reinterpret_cast<unsigned char*>(result.data()), nullptr,
    method, nullptr);
  return result;
}

std::string sha1(std::string_view x) { return digest_by(EVP_sha1(), 20, x); }
std::string sha256_of(std::string_view x) { return digest_by(EVP_sha256(), 32, x); }

/// Returns nothing if `text` is not a stored password.
std::string stored_hash(std::string_view text) {
  const auto is_hash = text.size() == 1 + 2 * challenge_bytes && text.front() == '*';
  return is_hash ? from_hex(text.substr(1)).value_or("") : "";
}

constexpr std::size_t login_key_bits = 2048;

// A key of 16,384 bits has 2,880.
constexpr std::size_t public_key_bytes_max = 4096;

using owned_bio = std::unique_ptr<BIO, decltype(&BIO_free)>;

/// XOR with `mask`, repeated.
std::string masked(std::string bytes, std::string_view mask) {
  for (std::size_t i = 0; i < bytes.size() && !mask.empty(); ++i)
    bytes[i] = static_cast<char>(bytes[i] ^ mask[i % mask.size()]);
  return bytes;
}

/// Encrypts or decrypts with OAEP.
template <class Begin, class Apply>
std::optional<std::string>
apply_rsa(EVP_PKEY* key, std::string_view bytes, Begin begin, Apply apply) {
  const auto context = std::unique_ptr<EVP_PKEY_CTX, decltype(&EVP_PKEY_CTX_free)>{
    key != nullptr ? EVP_PKEY_CTX_new(key, nullptr) : nullptr, EVP_PKEY_CTX_free};
  auto size = static_cast<std::size_t>(context ? EVP_PKEY_get_size(key) : 0);
  auto result = std::string(size, '\0');
  if (
    !context || begin(context.get()) <= 0
    || EVP_PKEY_CTX_set_rsa_padding(context.get(), RSA_PKCS1_OAEP_PADDING) <= 0
    || apply(
         context.get(), reinterpret_cast<unsigned char*>(result.data()), &size,
         reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size())
         <= 0) {
    ERR_clear_error(); // TLS on this thread would take the error for its own.
    return std::nullopt;
  }
  result.resize(size);
  return result;
}

} // namespace

std::string password_key(std::string_view password) {
  return password.empty() ? std::string{} : sha1(password);
}

std::string native_proof(std::string_view key, std::string_view challenge) {
  if (key.empty())
    return {};
  return masked(sha1(std::string{challenge} + sha1(key)), key);
}

std::optional<std::string>
proven_key(std::string_view proof, std::string_view challenge, std::string_view stored) {
  if (proof.empty() && stored.empty())
    return std::string{};
  const auto expected = stored_hash(stored);
  if (expected.empty() || proof.size() != challenge_bytes)
    return std::nullopt;
  auto key = masked(sha1(std::string{challenge} + expected), proof);
  return sha1(key) == expected ? std::optional{std::move(key)} : std::nullopt;
}

// -- caching_sha2_password

std::string sha2_proof(std::string_view password, std::string_view challenge) {
  if (password.empty())
    return {};
  const auto once = sha256_of(password);
  return masked(once, sha256_of(sha256_of(once).append(challenge)));
}

std::optional<std::string> encrypted_password(
  std::string_view password, std::string_view challenge, std::string_view public_key) {
  if (public_key.empty() || public_key.size() > public_key_bytes_max)
    return std::nullopt;
  const auto in = owned_bio{
    BIO_new_mem_buf(public_key.data(), static_cast<int>(public_key.size())), BIO_free};
  // Without a callback, OpenSSL would ask the terminal for the phrase of an encrypted key.
  const auto no_phrase = [](char*, int, int, void*) { return -1; };
  const auto key = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>{
    PEM_read_bio_PUBKEY(in.get(), nullptr, no_phrase, nullptr), EVP_PKEY_free};
  return apply_rsa(
    key.get(), masked(std::string{password} + '\0', challenge), EVP_PKEY_encrypt_init,
    EVP_PKEY_encrypt);
}

std::optional<rsa_key> rsa_key::make() {
  auto result = rsa_key{};
  result.key_.reset(
    EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", login_key_bits), EVP_PKEY_free);
  const auto out = owned_bio{BIO_new(BIO_s_mem()), BIO_free};
  if (!result.key_ || !out || PEM_write_bio_PUBKEY(out.get(), result.key_.get()) != 1) {
    ERR_clear_error();
    return std::nullopt;
  }
  result.public_key_.resize(BIO_ctrl_pending(out.get()));
  BIO_read(
    out.get(), result.public_key_.data(), static_cast<int>(result.public_key_.size()));
  return result;
}

std::optional<std::string>
rsa_key::password_in(std::string_view encrypted, std::string_view challenge) const {
  auto plain = apply_rsa(key_.get(), encrypted, EVP_PKEY_decrypt_init, EVP_PKEY_decrypt);
  if (!plain)
    return std::nullopt;
  auto result = masked(std::move(*plain), challenge);
  if (!result.ends_with('\0'))
    return std::nullopt;
  result.pop_back();
  return result;
}

} // namespace troupe::sql
