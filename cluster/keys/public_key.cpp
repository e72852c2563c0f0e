#include "cluster/keys/public_key.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>
#include <openssl/x509.h>

namespace troupe::cluster {

namespace {

constexpr auto rsa_bits_min = 2048; // RFC 7518, 3.3.
constexpr auto rsa_kind = std::string_view{"RSA"};
constexpr auto edwards_kind = std::string_view{"Ed25519"};

struct signing_method {
  std::string_view name;
  std::string_view kind;
  const EVP_MD* (*digest)();
};

constexpr auto signing_methods = std::array<signing_method, 11>{{
  {"RS256", rsa_kind, EVP_sha256},
  {"RS384", rsa_kind, EVP_sha384},
  {"RS512", rsa_kind, EVP_sha512},
  {"PS256", rsa_kind, EVP_sha256},
  {"PS384", rsa_kind, EVP_sha384},
  {"PS512", rsa_kind, EVP_sha512},
  {"ES256", "P-256", EVP_sha256},
  {"ES384", "P-384", EVP_sha384},
  {"ES512", "P-521", EVP_sha512},
  {"EdDSA", edwards_kind, nullptr},
  {"Ed25519", edwards_kind, nullptr},
}};

struct named_curve {
  std::string_view name;
  std::string_view group; // As OpenSSL names it.
  std::size_t number_bytes;
};

constexpr auto named_curves = std::array<named_curve, 3>{
  {{"P-256", "prime256v1", 32}, {"P-384", "secp384r1", 48}, {"P-521", "secp521r1", 66}}};

template <class T>
using openssl_ptr = std::unique_ptr<T, void (*)(T*)>;

const unsigned char* octets(std::string_view x) {
  return reinterpret_cast<const unsigned char*>(x.data());
}

BIGNUM* new_number(std::string_view x) {
  return BN_bin2bn(octets(x), static_cast<int>(x.size()), nullptr);
}

const signing_method* method_named(std::string_view name) {
  const auto* found = std::ranges::find(signing_methods, name, &signing_method::name);
  return found != signing_methods.end() ? found : nullptr;
}

const named_curve* curve_named(std::string_view name) {
  const auto* found = std::ranges::find(named_curves, name, &named_curve::name);
  return found != named_curves.end() ? found : nullptr;
}

/// Empty if tokens with such a key are not accepted.
std::string_view kind_of_key(const EVP_PKEY* key) {
  if (EVP_PKEY_is_a(key, "RSA") == 1 || EVP_PKEY_is_a(key, "RSA-PSS") == 1)
    return EVP_PKEY_get_bits(key) >= rsa_bits_min ? rsa_kind : std::string_view{};
  if (EVP_PKEY_is_a(key, "ED25519") == 1)
    return edwards_kind;
  auto group = std::array<char, 32>{};
  auto size = std::size_t{0};
  if (
    EVP_PKEY_is_a(key, "EC") == 1
    && EVP_PKEY_get_group_name(key, group.data(), group.size(), &size) == 1)
    for (const auto& x : named_curves)
      if (x.group == std::string_view{group.data(), size})
        return x.name;
  return {};
}

error unsuitable_key() {
  return fail(
    ec::invalid_argument, "tokens need an RSA key with 2048 bits or more, or a key of "
                          "P-256, P-384, P-521 or Ed25519");
}

/// Null if the values are no key, such as a point that is not on its curve.
EVP_PKEY* key_from_values(const char* type, OSSL_PARAM_BLD* values) {
  const auto list
    = openssl_ptr<OSSL_PARAM>{OSSL_PARAM_BLD_to_param(values), OSSL_PARAM_free};
  const auto context = openssl_ptr<EVP_PKEY_CTX>{
    EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr), EVP_PKEY_CTX_free};
  EVP_PKEY* result = nullptr;
  if (list && context && EVP_PKEY_fromdata_init(context.get()) == 1)
    EVP_PKEY_fromdata(context.get(), &result, EVP_PKEY_PUBLIC_KEY, list.get());
  return result;
}

/// Tokens have both numbers of a signature one after the other, OpenSSL wants them in DER.
std::string ecdsa_in_der(std::string_view x, std::size_t number_bytes) {
  if (x.size() != 2 * number_bytes)
    return {};
  const auto both = openssl_ptr<ECDSA_SIG>{ECDSA_SIG_new(), ECDSA_SIG_free};
  ECDSA_SIG_set0( // Takes over the numbers.
    both.get(), new_number(x.substr(0, number_bytes)),
    new_number(x.substr(number_bytes)));
  auto result
    = std::string(static_cast<std::size_t>(i2d_ECDSA_SIG(both.get(), nullptr)), '\0');
  auto* to = reinterpret_cast<unsigned char*>(result.data());
  i2d_ECDSA_SIG(both.get(), &to);
  return result;
}

/// RFC 7518, 3.5: the salt is as long as the digest.
bool choose_padding(EVP_PKEY_CTX* context, std::string_view algorithm) {
  if (algorithm.starts_with("RS"))
    return EVP_PKEY_CTX_set_rsa_padding(context, RSA_PKCS1_PADDING) > 0;
  return !algorithm.starts_with("PS")
         || (EVP_PKEY_CTX_set_rsa_padding(context, RSA_PKCS1_PSS_PADDING) > 0 && EVP_PKEY_CTX_set_rsa_pss_saltlen(context, RSA_PSS_SALTLEN_DIGEST) > 0);
}

} // namespace

bool is_token_algorithm(std::string_view name) { return method_named(name) != nullptr; }

error private_key_refused() {
  return fail(
    ec::invalid_argument,
    "this is a private key, which nobody but the issuer may have; use its public key");
}

expected<public_key> public_key::adopt(EVP_PKEY* key) {
  ERR_clear_error(); // Otherwise the next connection of this thread would find them.
  if (key == nullptr)
    return fail(ec::invalid_argument, "this is no valid public key");
  auto result = public_key{};
  result.key_ = {key, EVP_PKEY_free};
  result.kind_ = kind_of_key(key);
  if (result.kind_.empty())
    return unsuitable_key();
  return result;
}

expected<public_key> public_key::from_der(std::string_view bytes) {
  const auto size = static_cast<long>(bytes.size());
  const unsigned char* at = nullptr;
  const auto start = [&] {
    at = octets(bytes);
    return &at;
  };
  if (auto* key = d2i_PUBKEY(nullptr, start(), size))
    return adopt(key);
  if (
    const auto certificate
    = openssl_ptr<X509>{d2i_X509(nullptr, start(), size), X509_free})
    return adopt(X509_get_pubkey(certificate.get()));
  if (auto* key = d2i_PublicKey(EVP_PKEY_RSA, nullptr, start(), size))
    return adopt(key);
  const auto hidden
    = openssl_ptr<EVP_PKEY>{d2i_AutoPrivateKey(nullptr, start(), size), EVP_PKEY_free};
  ERR_clear_error();
  return hidden ? expected<public_key>{private_key_refused()} : adopt(nullptr);
}

expected<public_key>
public_key::from_rsa(std::string_view modulus, std::string_view exponent) {
  const auto n = openssl_ptr<BIGNUM>{new_number(modulus), BN_free};
  const auto e = openssl_ptr<BIGNUM>{new_number(exponent), BN_free};
  const auto values
    = openssl_ptr<OSSL_PARAM_BLD>{OSSL_PARAM_BLD_new(), OSSL_PARAM_BLD_free};
  // With the exponent 1, everybody could sign.
  const auto is_made
    = n && e && values && BN_is_odd(e.get()) == 1 && BN_is_one(e.get()) == 0
      && OSSL_PARAM_BLD_push_BN(values.get(), OSSL_PKEY_PARAM_RSA_N, n.get()) == 1
      && OSSL_PARAM_BLD_push_BN(values.get(), OSSL_PKEY_PARAM_RSA_E, e.get()) == 1;
  return adopt(is_made ? key_from_values("RSA", values.get()) : nullptr);
}

expected<public_key>
public_key::from_curve(std::string_view curve, std::string_view x, std::string_view y) {
  if (curve == edwards_kind)
    return adopt(
      EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, octets(x), x.size()));
  const auto* known = curve_named(curve);
  if (known == nullptr)
    return unsuitable_key();
  auto point = std::string(1, '\4'); // SEC 1, 2.3.3: not compressed.
  for (const auto number : {x, y}) {
    if (number.size() > known->number_bytes)
      return adopt(nullptr);
    // Some libraries omit leading zeros.
    point.append(known->number_bytes - number.size(), '\0').append(number);
  }
  const auto values
    = openssl_ptr<OSSL_PARAM_BLD>{OSSL_PARAM_BLD_new(), OSSL_PARAM_BLD_free};
  const auto is_made
    = values
      && OSSL_PARAM_BLD_push_utf8_string(
           values.get(), OSSL_PKEY_PARAM_GROUP_NAME, known->group.data(),
           known->group.size())
           == 1
      && OSSL_PARAM_BLD_push_octet_string(
           values.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size())
           == 1;
  return adopt(is_made ? key_from_values("EC", values.get()) : nullptr);
}

expected<public_key> public_key::named(std::string id, std::string algorithm) const {
  if (!algorithm.empty() && !signs_with(algorithm))
    return fail(ec::invalid_argument, "its 'alg' is no signature that this key can make");
  auto result = *this;
  result.id_ = std::move(id);
  if (kind_ == rsa_kind) // Other keys have one algorithm anyway.
    result.only_algorithm_ = std::move(algorithm);
  return result;
}

bool public_key::signs_with(std::string_view algorithm) const {
  const auto* method = method_named(algorithm);
  return method != nullptr && method->kind == kind_
         && (only_algorithm_.empty() || only_algorithm_ == algorithm);
}

bool public_key::has_signed(
  std::string_view algorithm, std::string_view content,
  std::string_view signature) const {
  if (!signs_with(algorithm))
    return false;
  const auto* curve = curve_named(kind_);
  const auto der = curve != nullptr ? ecdsa_in_der(signature, curve->number_bytes)
                                    : std::string{signature};
  const auto* method = method_named(algorithm);
  const auto* digest = method->digest != nullptr ? method->digest() : nullptr;
  const auto context = openssl_ptr<EVP_MD_CTX>{EVP_MD_CTX_new(), EVP_MD_CTX_free};
  EVP_PKEY_CTX* of_key = nullptr;
  const auto result
    = EVP_DigestVerifyInit(context.get(), &of_key, digest, nullptr, key_.get()) == 1
      && choose_padding(of_key, algorithm)
      && EVP_DigestVerify(
           context.get(), octets(der), der.size(), octets(content), content.size())
           == 1;
  if (!result)
    ERR_clear_error();
  return result;
}

} // namespace troupe::cluster
