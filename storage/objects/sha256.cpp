#include "storage/objects/sha256.hpp"

#include "actors/base/assert.hpp"

#include <array>

#include <openssl/evp.h>

namespace troupe::storage {

namespace {

constexpr auto hex_alphabet = std::string_view{"0123456789abcdef"};

} // namespace

// OpenSSL fails only without memory or without the algorithm.
sha256_hash::sha256_hash() : state_{EVP_MD_CTX_new(), &EVP_MD_CTX_free} {
  const auto has_begun
    = state_ && EVP_DigestInit_ex(state_.get(), EVP_sha256(), nullptr) == 1;
  TROUPE_ASSERT(has_begun);
}

void sha256_hash::add(std::string_view bytes) {
  const auto status = EVP_DigestUpdate(state_.get(), bytes.data(), bytes.size());
  TROUPE_ASSERT(status == 1);
}

std::string sha256_hash::finish() {
  auto digest = std::string(32, '\0');
  const auto status = EVP_DigestFinal_ex(
    state_.get(), reinterpret_cast<unsigned char*>(digest.data()), nullptr);
  TROUPE_ASSERT(status == 1);
  return hex_digits_of(digest);
}

std::string sha256_of(std::string_view bytes) {
  auto hash = sha256_hash{};
  hash.add(bytes);
  return hash.finish();
}

std::string content_md5_of(std::string_view bytes) {
  auto digest = std::array<unsigned char, 16>{};
  if (
    EVP_Digest(bytes.data(), bytes.size(), digest.data(), nullptr, EVP_md5(), nullptr)
    != 1)
    return {};
  auto text = std::array<unsigned char, 25>{};
  const auto size
    = EVP_EncodeBlock(text.data(), digest.data(), static_cast<int>(digest.size()));
  return {text.begin(), text.begin() + size};
}

std::string hex_digits_of(std::string_view bytes) {
  auto result = std::string{};
  for (const auto x : bytes) {
    result += hex_alphabet[static_cast<unsigned char>(x) / 16U];
    result += hex_alphabet[static_cast<unsigned char>(x) % 16U];
  }
  return result;
}

bool is_hex_digits(std::string_view text, std::size_t count) {
  return text.size() == count
         && text.find_first_not_of(hex_alphabet) == std::string_view::npos;
}

} // namespace troupe::storage
