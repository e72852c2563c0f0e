// OpenSSL fails only without memory, entropy or the algorithm, except when it compares a tag.
#include "storage/repository/cipher.hpp"

#include "actors/base/assert.hpp"

#include <memory>

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

namespace troupe::storage {

namespace {

using gcm_state = std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)>;

const unsigned char* octets(std::string_view x) {
  return reinterpret_cast<const unsigned char*>(x.data());
}

unsigned char* room_at(std::string& x, std::size_t offset) {
  return reinterpret_cast<unsigned char*>(x.data() + offset);
}

/// Does all but the last step, which makes or compares the tag.
gcm_state run_gcm(
  const backup_key& key, bool encrypts, std::string_view nonce, std::string_view context,
  std::string_view in, unsigned char* out) {
  auto result = gcm_state{EVP_CIPHER_CTX_new(), &EVP_CIPHER_CTX_free};
  const auto own_key = keyed_hash(key, "encryption");
  auto count = 0;
  const auto has_worked
    = result
      && EVP_CipherInit_ex(
           result.get(), EVP_aes_256_gcm(), nullptr, octets(own_key), octets(nonce),
           encrypts ? 1 : 0)
           == 1
      && EVP_CipherUpdate(
           result.get(), nullptr, &count, octets(context),
           static_cast<int>(context.size()))
           == 1
      && EVP_CipherUpdate(
           result.get(), out, &count, octets(in), static_cast<int>(in.size()))
           == 1;
  TROUPE_ASSERT(has_worked);
  return result;
}

} // namespace

std::string unpredictable_bytes(std::size_t count) {
  auto result = std::string(count, '\0');
  const auto status = RAND_bytes(room_at(result, 0), static_cast<int>(count));
  TROUPE_ASSERT(status == 1);
  return result;
}

std::string
keyed_hash(const backup_key& key, std::string_view purpose, std::string_view text) {
  const auto input = std::string{purpose} + '\0' + std::string{text};
  const auto& bytes = key.bytes.reveal();
  auto result = std::string(32, '\0');
  const auto* made = HMAC(
    EVP_sha256(), bytes.data(), static_cast<int>(bytes.size()), octets(input),
    input.size(), room_at(result, 0), nullptr);
  TROUPE_ASSERT(made != nullptr);
  return result;
}

std::string
encrypt_text(const backup_key& key, std::string_view context, std::string_view text) {
  const auto nonce = unpredictable_bytes(gcm_nonce_bytes);
  auto result = nonce;
  result.resize(gcm_nonce_bytes + text.size() + gcm_tag_bytes);
  const auto state
    = run_gcm(key, true, nonce, context, text, room_at(result, gcm_nonce_bytes));
  auto* tag = room_at(result, gcm_nonce_bytes + text.size());
  auto count = 0;
  const auto has_tag
    = EVP_CipherFinal_ex(state.get(), tag, &count) == 1
      && EVP_CIPHER_CTX_ctrl(state.get(), EVP_CTRL_GCM_GET_TAG, int{gcm_tag_bytes}, tag)
           == 1;
  TROUPE_ASSERT(has_tag);
  return result;
}

std::optional<std::string> decrypt_text(
  const backup_key& key, std::string_view context, std::string_view encrypted) {
  if (encrypted.size() < gcm_nonce_bytes + gcm_tag_bytes)
    return std::nullopt;
  auto result = std::string(encrypted.size() - gcm_nonce_bytes - gcm_tag_bytes, '\0');
  auto tag = std::string{encrypted.substr(gcm_nonce_bytes + result.size())};
  const auto state = run_gcm(
    key, false, encrypted.substr(0, gcm_nonce_bytes), context,
    encrypted.substr(gcm_nonce_bytes, result.size()), room_at(result, 0));
  auto count = 0;
  if (
    EVP_CIPHER_CTX_ctrl(state.get(), EVP_CTRL_GCM_SET_TAG, int{gcm_tag_bytes}, tag.data())
      != 1
    || EVP_CipherFinal_ex(state.get(), room_at(tag, 0), &count) != 1)
    return std::nullopt;
  return result;
}

} // namespace troupe::storage
