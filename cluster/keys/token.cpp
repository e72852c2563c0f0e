#include "cluster/keys/token.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <utility>

#include <nlohmann/json.hpp>
#include <openssl/bn.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/pem.h>

namespace troupe::cluster {

namespace {

using nlohmann::json;

constexpr auto token_bytes_max = std::size_t{8} << 10;
constexpr auto user_bytes_max = std::size_t{255};
constexpr auto rsa_bits_min = 2048; // RFC 7518, 3.3.
constexpr auto base64url_digit_count = std::size_t{64};
// The digits of base64url, and the dot between the parts.
constexpr auto token_characters
  = std::string_view{"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_."};

template <class T, void (*Free)(T*)>
struct freeing {
  void operator()(T* x) const { Free(x); }
};

using digest_ptr = std::unique_ptr<EVP_MD_CTX, freeing<EVP_MD_CTX, EVP_MD_CTX_free>>;
using ecdsa_ptr = std::unique_ptr<ECDSA_SIG, freeing<ECDSA_SIG, ECDSA_SIG_free>>;

const unsigned char* octets(std::string_view x) {
  return reinterpret_cast<const unsigned char*>(x.data());
}

/// Decodes base64url without padding. Returns none for other characters, and if unused bits are
/// set, because there would be several texts for one token.
std::optional<std::string> from_base64url(std::string_view text) {
  auto result = std::string{};
  auto bits = 0U;
  auto count = 0U;
  for (const auto x : text) {
    const auto digit = token_characters.find(x);
    if (digit >= base64url_digit_count)
      return std::nullopt;
    bits = bits << 6U | static_cast<unsigned>(digit);
    count += 6;
    if (count >= 8) {
      count -= 8;
      result += static_cast<char>(bits >> count & 255U);
      bits &= (1U << count) - 1;
    }
  }
  return count < 6 && bits == 0 ? std::optional{result} : std::nullopt;
}

/// A JSON object, or null.
json object_in(std::string_view part) {
  const auto text = from_base64url(part);
  auto result = text ? json::parse(*text, nullptr, false) : json{};
  return result.is_object() ? result : json{};
}

std::string text_in(const json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : "";
}

std::optional<double> number_in(const json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_number() ? std::optional{found->get<double>()}
                                                     : std::nullopt;
}

bool is_for(const json& claims, const std::string& audience) {
  const auto found = claims.find("aud");
  if (found == claims.end())
    return false;
  const auto is_it = [&](const json& x) { return x.is_string() && x == audience; };
  return found->is_array() ? std::any_of(found->begin(), found->end(), is_it)
                           : is_it(*found);
}

struct token_parts {
  std::string_view header;
  std::string_view claims;
  std::string_view signature;
  std::string_view content; // What is signed.
};

std::optional<token_parts> parts_of(std::string_view token) {
  if (
    std::ranges::count(token, '.') != 2
    || token.find_first_not_of(token_characters) != token.npos)
    return std::nullopt;
  const auto first = token.find('.');
  const auto second = token.rfind('.');
  return token_parts{
    token.substr(0, first), token.substr(first + 1, second - first - 1),
    token.substr(second + 1), token.substr(0, second)};
}

/// Tokens have both numbers of a signature one after the other, OpenSSL wants them in DER.
std::string ecdsa_in_der(std::string_view x) {
  constexpr auto number_bytes = 32;
  if (x.size() != std::size_t{2} * number_bytes)
    return {};
  const auto both = ecdsa_ptr{ECDSA_SIG_new()};
  ECDSA_SIG_set0( // Takes over the numbers.
    both.get(), BN_bin2bn(octets(x), number_bytes, nullptr),
    BN_bin2bn(octets(x.substr(number_bytes)), number_bytes, nullptr));
  auto result
    = std::string(static_cast<std::size_t>(i2d_ECDSA_SIG(both.get(), nullptr)), '\0');
  auto* to = reinterpret_cast<unsigned char*>(result.data());
  i2d_ECDSA_SIG(both.get(), &to);
  return result;
}

/// Empty if tokens with such a key are not accepted.
std::string algorithm_of(const EVP_PKEY* key) {
  if (EVP_PKEY_is_a(key, "RSA") == 1 && EVP_PKEY_get_bits(key) >= rsa_bits_min)
    return "RS256";
  if (EVP_PKEY_is_a(key, "ED25519") == 1)
    return "EdDSA";
  auto group = std::array<char, 32>{};
  auto size = std::size_t{0};
  const auto is_p256
    = EVP_PKEY_is_a(key, "EC") == 1
      && EVP_PKEY_get_group_name(key, group.data(), group.size(), &size) == 1
      && std::string_view{group.data(), size} == "prime256v1";
  return is_p256 ? "ES256" : "";
}

error token_refused(const std::string& why) {
  return fail(ec::unauthorized, "the token " + why);
}

error check_times(const json& claims, std::int64_t now, double skew) {
  const auto at = static_cast<double>(now);
  const auto expires = number_in(claims, "exp");
  if (!expires)
    return token_refused("never expires; its issuer must set 'exp'");
  if (at >= *expires + skew)
    return token_refused("has expired");
  const auto begin = number_in(claims, "nbf");
  if (claims.contains("nbf") && !begin)
    return token_refused("has an 'nbf' that is no number");
  if (begin && at < *begin - skew)
    return token_refused("is not valid yet");
  return {};
}

bool is_user_name(std::string_view x) {
  return !x.empty() && x.size() <= user_bytes_max && std::ranges::all_of(x, [](char c) {
    return c > ' ' && c <= '~' && c != ',' && c != '*';
  });
}

} // namespace

const std::vector<config_key>& token_config::keys() {
  using namespace std::chrono_literals;
  using c = token_config;
  constexpr auto key = config_section<c>{"tokens"};
  static const auto result = std::vector{key(
    "clock_skew", &c::clock_skew, {0ms, 10min},
    "How far the clocks of this node and of the issuers of tokens may differ. Larger accepts "
    "tokens for longer after their end.")};
  return result;
}

expected<public_key> public_key::read(const std::string& pem) {
  if (pem.find("PRIVATE KEY") != pem.npos)
    return fail(
      ec::invalid_argument,
      "this is a private key, which nobody but the issuer may have; use its public key");
  auto* file = BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size()));
  auto result = public_key{};
  result.key_ = {PEM_read_bio_PUBKEY(file, nullptr, nullptr, nullptr), EVP_PKEY_free};
  BIO_free(file);
  if (!result.key_)
    return fail(
      ec::invalid_argument,
      "this is no public key in PEM, which begins with -----BEGIN PUBLIC KEY-----");
  result.algorithm_ = algorithm_of(result.key_.get());
  if (result.algorithm_.empty())
    return fail(
      ec::invalid_argument,
      "tokens need an RSA key with 2048 bits or more, a P-256 key, or an Ed25519 key");
  return result;
}

bool public_key::has_signed(std::string_view content, std::string_view signature) const {
  const auto der
    = algorithm_ == "ES256" ? ecdsa_in_der(signature) : std::string{signature};
  const auto* digest = algorithm_ == "EdDSA" ? nullptr : EVP_sha256();
  const auto context = digest_ptr{EVP_MD_CTX_new()};
  return EVP_DigestVerifyInit(context.get(), nullptr, digest, nullptr, key_.get()) == 1
         && EVP_DigestVerify(
              context.get(), octets(der), der.size(), octets(content), content.size())
              == 1;
}

bool is_token(std::string_view text) { return parts_of(text).has_value(); }

bool claims_issuer(std::string_view token, const std::vector<token_issuer>& known) {
  const auto parts = parts_of(token);
  if (!parts || token.size() > token_bytes_max)
    return false;
  const auto issuer = text_in(object_in(parts->claims), "iss");
  return std::ranges::find(known, issuer, &token_issuer::issuer) != known.end();
}

expected<token_user> check_token(
  std::string_view token, const std::vector<token_issuer>& known, std::int64_t now,
  std::chrono::milliseconds clock_skew) {
  const auto parts = parts_of(token);
  if (!parts || token.size() > token_bytes_max)
    return token_refused("is too long or malformed");
  const auto header = object_in(parts->header);
  const auto claims = object_in(parts->claims);
  const auto signature = from_base64url(parts->signature);
  if (header.is_null() || claims.is_null() || !signature || header.contains("crit"))
    return token_refused("is malformed, or demands extensions that are not supported");
  const auto algorithm = text_in(header, "alg");
  const auto has_signed = [&](const token_issuer& x) {
    return x.issuer == text_in(claims, "iss") && x.key.algorithm() == algorithm
           && x.key.has_signed(parts->content, *signature);
  };
  const token_issuer* issuer = nullptr;
  for (const auto& x : known)
    if (has_signed(x)) {
      issuer = &x;
      if (is_for(claims, x.audience))
        break;
    }
  if (issuer == nullptr)
    return token_refused(
      "was not signed by an issuer that 'issuers show' lists, with the "
      "algorithm of its key");
  if (!is_for(claims, issuer->audience))
    return token_refused(
      "is meant for somebody else; its 'aud' must contain " + issuer->audience);
  const auto skew = std::chrono::duration<double>{clock_skew}.count();
  if (auto why = check_times(claims, now, skew))
    return why;
  const auto user = text_in(claims, "sub");
  if (!is_user_name(user))
    return token_refused(
      "names no user; 'sub' must have 1 to 255 visible ASCII characters, and "
      "neither , nor *");
  const auto expires = std::min(*number_in(claims, "exp"), 1e15);
  return token_user{user + '@' + issuer->name, static_cast<std::int64_t>(expires)};
}

} // namespace troupe::cluster
