#include "router/front/routes/passwords.hpp"

#include "actors/base/encoding.hpp"
#include "actors/base/text.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <memory>
#include <vector>

#include <crypt.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>

namespace troupe::router::front {

namespace {

// Some hashes take a time that grows with the length of the password.
constexpr std::size_t password_bytes_max = 512;

bool is_same_secret(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

/// Empty if the system forbids the algorithm.
std::string digest_by(const EVP_MD* algorithm, std::string_view text) {
  auto bytes = std::array<unsigned char, EVP_MAX_MD_SIZE>{};
  auto size = 0U;
  if (EVP_Digest(text.data(), text.size(), bytes.data(), &size, algorithm, nullptr) != 1)
    return {};
  return {bytes.begin(), bytes.begin() + size};
}

/// Apache's variant of md5crypt, which libcrypt lacks: only the marker differs.
std::string apr1_hash(const std::string& password, const std::string& salt) {
  const auto md5 = [](const std::string& text) { return digest_by(EVP_md5(), text); };
  const auto other = md5(password + salt + password);
  if (other.empty())
    return {};
  auto text = password + "$apr1$" + salt;
  for (std::size_t i = 0; i < password.size(); ++i)
    text += other[i % other.size()];
  for (auto bits = password.size(); bits != 0; bits >>= 1)
    text += (bits & 1) != 0 ? '\0' : password.front();
  auto sum = md5(text);
  for (auto round = 0; round < 1'000; ++round) {
    text = round % 2 != 0 ? password : sum;
    text.append(round % 3 != 0 ? salt : "").append(round % 7 != 0 ? password : "");
    sum = md5(text.append(round % 2 != 0 ? sum : password));
  }
  auto result = "$apr1$" + salt + "$";
  const auto append = [&](unsigned value, int count) {
    constexpr auto digits = std::string_view{
      "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"};
    for (; count > 0; --count, value >>= 6)
      result += digits[value & 63];
  };
  const auto byte
    = [&](std::size_t i) { return unsigned{static_cast<unsigned char>(sum[i])}; };
  for (std::size_t i = 0; i < 5; ++i)
    append(byte(i) << 16 | byte(i + 6) << 8 | byte(i == 4 ? 5 : i + 12), 4);
  append(byte(11), 2);
  return result;
}

/// `stored` is the digest in base64, and then the salt, if there is one.
bool has_sha1(std::string_view stored, const std::string& password) {
  constexpr auto digest_bytes = std::size_t{20};
  const auto bytes = from_any_base64(stored);
  return bytes && bytes->size() >= digest_bytes
         && is_same_secret(
           digest_by(EVP_sha1(), password + bytes->substr(digest_bytes)),
           bytes->substr(0, digest_bytes));
}

bool has_hash(const std::string& hash, const std::string& password) {
  if (hash.starts_with("{PLAIN}"))
    return is_same_secret(hash.substr(7), password);
  if (hash.starts_with("{SHA}") || hash.starts_with("{SSHA}"))
    return has_sha1(hash.substr(hash.find('}') + 1), password);
  if (hash.starts_with("$apr1$"))
    return is_same_secret(
      hash, apr1_hash(password, hash.substr(6, hash.find('$', 6) - 6)));
  const auto memory = std::make_unique<crypt_data>();
  const auto* made
    = crypt_rn(password.c_str(), hash.c_str(), memory.get(), sizeof(*memory));
  return made != nullptr && is_same_secret(hash, made);
}

struct password_line {
  std::string_view user;
  std::string_view hash;
};

std::vector<password_line> lines_of_passwords(std::string_view file) {
  auto result = std::vector<password_line>{};
  if (file.starts_with("\xEF\xBB\xBF"))
    file.remove_prefix(3);
  for (const auto line : split_words(file, "\r\n")) {
    const auto colon = line.find(':');
    if (colon == std::string_view::npos || line.starts_with('#'))
      continue;
    const auto rest = line.substr(colon + 1); // A comment may follow another colon.
    result.push_back({line.substr(0, colon), rest.substr(0, rest.find(':'))});
  }
  return result;
}

} // namespace

bool has_password(std::string_view file, const basic_login& x) {
  if (
    x.password.size() > password_bytes_max || x.password.find('\0') != std::string::npos)
    return false;
  const auto lines = lines_of_passwords(file);
  const auto found = std::ranges::find(lines, x.user, &password_line::user);
  return found != lines.end() && has_hash(std::string{found->hash}, x.password);
}

std::string problem_of_passwords(std::string_view file) {
  constexpr auto des_hash_bytes = std::size_t{13};
  if (file.find('\0') != std::string_view::npos)
    return "is not in UTF-8";
  const auto lines = lines_of_passwords(file);
  if (lines.empty())
    return "has no line USER:HASH";
  const auto is_hash = [](const password_line& x) {
    return x.hash.find_first_of("${*!") == 0 || x.hash.size() == des_hash_bytes;
  };
  return std::ranges::all_of(lines, is_hash)
           ? ""
           : "has a password without a hash; write it with htpasswd";
}

} // namespace troupe::router::front
