#include "router/sql/protocol/password.hpp"

#include "actors/base/encoding.hpp"

#include <algorithm>

#include <openssl/evp.h>

namespace troupe::sql {

namespace {

std::string sha1(std::string_view bytes) {
  auto result = std::string(challenge_bytes, '\0');
  EVP_Digest(
    bytes.data(), bytes.size(), reinterpret_cast<unsigned char*>(result.data()), nullptr,
    EVP_sha1(), nullptr);
  return result;
}

std::string exclusive_or(std::string_view left, std::string right) {
  std::ranges::transform(
    left, right, right.begin(), [](char x, char y) { return static_cast<char>(x ^ y); });
  return right;
}

/// Returns nothing if `text` is not a stored password.
std::string from_hex(std::string_view text) {
  const auto is_hash = text.size() == 1 + 2 * challenge_bytes && text.front() == '*';
  return is_hash ? from_hex(text.substr(1)).value_or("") : "";
}

} // namespace

std::string password_key(std::string_view password) {
  return password.empty() ? std::string{} : sha1(password);
}

std::string sql_proof(std::string_view key, std::string_view challenge) {
  if (key.empty())
    return {};
  return exclusive_or(key, sha1(std::string{challenge} + sha1(key)));
}

std::optional<std::string>
proven_key(std::string_view proof, std::string_view challenge, std::string_view stored) {
  if (proof.empty() && stored.empty())
    return std::string{};
  const auto expected = from_hex(stored);
  if (expected.empty() || proof.size() != challenge_bytes)
    return std::nullopt;
  auto key = exclusive_or(proof, sha1(std::string{challenge} + expected));
  return sha1(key) == expected ? std::optional{std::move(key)} : std::nullopt;
}

} // namespace troupe::sql
