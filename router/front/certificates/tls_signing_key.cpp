#include "router/front/certificates/tls_signing_key.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/encoding.hpp"

#include <array>

#include <fmt/format.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/sha.h>
#include <openssl/x509v3.h>

namespace troupe::router::front {

namespace {

constexpr auto p256_bytes = 32;

template <class T>
std::unique_ptr<T, void (*)(T*)> owning(T* x, void (*release)(T*)) {
  TROUPE_ASSERT(x != nullptr);
  return {x, release};
}

void must_succeed(int status) { TROUPE_ASSERT(status > 0); }

const unsigned char* octets_in(std::string_view x) {
  return reinterpret_cast<const unsigned char*>(x.data());
}

unsigned char* octets_out(std::string& x) {
  return reinterpret_cast<unsigned char*>(x.data());
}

std::string padded_number(const BIGNUM* x) {
  auto result = std::string(p256_bytes, '\0');
  must_succeed(BN_bn2binpad(x, octets_out(result), p256_bytes));
  return result;
}

} // namespace

signing_key::signing_key(EVP_PKEY* owned) : key_{owning(owned, EVP_PKEY_free)} {}

signing_key signing_key::generate() { return signing_key{EVP_EC_gen("P-256")}; }

std::optional<signing_key> signing_key::from_pem(const secret& text) {
  const auto& bytes = text.reveal();
  const auto source
    = owning(BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())), BIO_vfree);
  auto* found = PEM_read_bio_PrivateKey(
    source.get(), nullptr, [](char*, int, int, void*) { return -1; }, nullptr);
  ERR_clear_error();
  if (found == nullptr)
    return std::nullopt;
  auto result = signing_key{found};
  if (EVP_PKEY_is_a(found, "EC") != 1 || EVP_PKEY_get_bits(found) != 8 * p256_bytes)
    return std::nullopt;
  return result;
}

secret signing_key::pem() const {
  const auto out = owning(BIO_new(BIO_s_mem()), BIO_vfree);
  must_succeed(PEM_write_bio_PrivateKey(
    out.get(), key_.get(), nullptr, nullptr, 0, nullptr, nullptr));
  char* text = nullptr;
  const auto size = BIO_get_mem_data(out.get(), &text);
  return secret{std::string{text, static_cast<std::size_t>(size)}};
}

std::string signing_key::jwk() const {
  const auto coordinate = [this](const char* name) {
    BIGNUM* found = nullptr;
    must_succeed(EVP_PKEY_get_bn_param(key_.get(), name, &found));
    return to_base64url(padded_number(owning(found, BN_free).get()));
  };
  return fmt::format(
    R"({{"crv":"P-256","kty":"EC","x":"{}","y":"{}"}})",
    coordinate(OSSL_PKEY_PARAM_EC_PUB_X), coordinate(OSSL_PKEY_PARAM_EC_PUB_Y));
}

std::string signing_key::thumbprint() const {
  const auto text = jwk();
  auto digest = std::string(SHA256_DIGEST_LENGTH, '\0');
  SHA256(octets_in(text), text.size(), octets_out(digest));
  return to_base64url(digest);
}

std::string signing_key::sign(std::string_view text) const {
  const auto state = owning(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  auto der = std::array<unsigned char, 80>{};
  auto size = der.size();
  must_succeed(
    EVP_DigestSignInit(state.get(), nullptr, EVP_sha256(), nullptr, key_.get()));
  must_succeed(
    EVP_DigestSign(state.get(), der.data(), &size, octets_in(text), text.size()));
  const auto* from = der.data();
  const auto numbers
    = owning(d2i_ECDSA_SIG(nullptr, &from, static_cast<long>(size)), ECDSA_SIG_free);
  return padded_number(ECDSA_SIG_get0_r(numbers.get()))
         + padded_number(ECDSA_SIG_get0_s(numbers.get()));
}

std::string signing_key::certificate_request(const std::string& host) const {
  const auto names = owning(GENERAL_NAMES_new(), GENERAL_NAMES_free);
  auto* name = a2i_GENERAL_NAME(nullptr, nullptr, nullptr, GEN_DNS, host.c_str(), 0);
  TROUPE_ASSERT(name != nullptr);
  must_succeed(sk_GENERAL_NAME_push(names.get(), name));
  // The subject is empty, so the names are critical (RFC 5280, 4.2.1.6).
  STACK_OF(X509_EXTENSION)* extensions = nullptr;
  must_succeed(X509V3_add1_i2d(
    &extensions, NID_subject_alt_name, names.get(), 1, X509V3_ADD_DEFAULT));
  const auto request = owning(X509_REQ_new(), X509_REQ_free);
  must_succeed(X509_REQ_add_extensions(request.get(), extensions));
  sk_X509_EXTENSION_pop_free(extensions, X509_EXTENSION_free);
  must_succeed(X509_REQ_set_pubkey(request.get(), key_.get()));
  must_succeed(X509_REQ_sign(request.get(), key_.get(), EVP_sha256()));
  const auto size = i2d_X509_REQ(request.get(), nullptr);
  must_succeed(size);
  auto result = std::string(static_cast<std::size_t>(size), '\0');
  auto* to = octets_out(result);
  must_succeed(i2d_X509_REQ(request.get(), &to));
  return result;
}

} // namespace troupe::router::front
