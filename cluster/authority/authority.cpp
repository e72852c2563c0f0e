#include "cluster/authority/authority.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/text.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <initializer_list>
#include <utility>

#include <fmt/format.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

namespace troupe::cluster {

namespace {

template <class T>
using owned = std::unique_ptr<T, void (*)(T*)>;

using sha256_digest = std::array<unsigned char, 32>;

constexpr auto root_begin = std::int64_t{946'684'800}; // 2000-01-01
constexpr auto root_end = std::int64_t{7'258'118'400}; // 2200-01-01
constexpr auto serial_bytes = 16;
constexpr auto common_name_bytes_max = std::size_t{64}; // RFC 5280, appendix A.1.

const unsigned char* bytes_of(std::string_view x) {
  return reinterpret_cast<const unsigned char*>(x.data());
}

owned<BIGNUM> big_number(BIGNUM* x = BN_new()) {
  TROUPE_ASSERT(x != nullptr);
  return {x, BN_clear_free};
}

/// The arithmetic of P-256. Browsers accept no Ed25519, and RSA keys take long to derive.
class p256 {
public:
  p256() { TROUPE_ASSERT(group_ && context_); }

  /// A number from 1 to the order of the curve, exclusive. 512 bits make the bias negligible.
  [[nodiscard]] owned<BIGNUM>
  derive(const secret& seed, const std::string& purpose) const {
    auto wide = std::array<unsigned char, 64>{};
    HMAC(
      EVP_sha512(), seed.reveal().data(), static_cast<int>(seed.reveal().size()),
      bytes_of(purpose), purpose.size(), wide.data(), nullptr);
    auto result
      = big_number(BN_bin2bn(wide.data(), static_cast<int>(wide.size()), nullptr));
    BN_set_flags(result.get(), BN_FLG_CONSTTIME);
    const auto count = big_number(BN_dup(order()));
    const auto is_done
      = BN_sub_word(count.get(), 1) == 1
        && BN_nnmod(result.get(), result.get(), count.get(), context_.get()) == 1
        && BN_add_word(result.get(), 1) == 1;
    TROUPE_ASSERT(is_done);
    return result;
  }

  [[nodiscard]] owned<EVP_PKEY> key_of(const BIGNUM* number) const {
    const auto point = point_of(number);
    const auto values = owned<OSSL_PARAM_BLD>{OSSL_PARAM_BLD_new(), OSSL_PARAM_BLD_free};
    auto* to = values.get();
    const auto is_listed
      = to != nullptr
        && OSSL_PARAM_BLD_push_utf8_string(
             to, OSSL_PKEY_PARAM_GROUP_NAME, "prime256v1", 0)
             == 1
        && OSSL_PARAM_BLD_push_BN(to, OSSL_PKEY_PARAM_PRIV_KEY, number) == 1
        && OSSL_PARAM_BLD_push_octet_string(
             to, OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size())
             == 1;
    TROUPE_ASSERT(is_listed);
    const auto list = owned<OSSL_PARAM>{OSSL_PARAM_BLD_to_param(to), OSSL_PARAM_free};
    const auto context = owned<EVP_PKEY_CTX>{
      EVP_PKEY_CTX_new_from_name(nullptr, "EC", nullptr), EVP_PKEY_CTX_free};
    EVP_PKEY* result = nullptr;
    const auto is_made
      = EVP_PKEY_fromdata_init(context.get()) == 1
        && EVP_PKEY_fromdata(context.get(), &result, EVP_PKEY_KEYPAIR, list.get()) == 1;
    TROUPE_ASSERT(is_made);
    return {result, EVP_PKEY_free};
  }

  /// ECDSA (FIPS 186-5, 6.4.1) with a given nonce, in DER. OpenSSL 3.0 signs only with random
  /// nonces, and the root would have another fingerprint each time.
  /// @pre `nonce` is secret, and used for no other digest.
  [[nodiscard]] std::string
  sign(const BIGNUM* key, const BIGNUM* nonce, const sha256_digest& digest) const {
    const auto point = point_of(nonce);
    auto r
      = big_number(BN_bin2bn(&point[1], static_cast<int>(point.size() / 2), nullptr));
    auto s = big_number();
    auto* with = context_.get();
    const auto hash
      = big_number(BN_bin2bn(digest.data(), static_cast<int>(digest.size()), nullptr));
    const auto inverse = big_number(BN_mod_inverse(nullptr, nonce, order(), with));
    const auto both = owned<ECDSA_SIG>{ECDSA_SIG_new(), ECDSA_SIG_free};
    const auto is_done
      = both && BN_nnmod(r.get(), r.get(), order(), with) == 1
        && BN_mod_mul(s.get(), r.get(), key, order(), with) == 1
        && BN_mod_add(s.get(), s.get(), hash.get(), order(), with) == 1
        && BN_mod_mul(s.get(), s.get(), inverse.get(), order(), with) == 1
        && ECDSA_SIG_set0(both.get(), r.release(), s.release()) == 1;
    TROUPE_ASSERT(is_done);
    auto result
      = std::string(static_cast<std::size_t>(i2d_ECDSA_SIG(both.get(), nullptr)), '\0');
    auto* to = reinterpret_cast<unsigned char*>(result.data());
    i2d_ECDSA_SIG(both.get(), &to);
    return result;
  }

private:
  [[nodiscard]] const BIGNUM* order() const { return EC_GROUP_get0_order(group_.get()); }

  /// `number` times the generator: [4][x][y].
  [[nodiscard]] std::array<unsigned char, 65> point_of(const BIGNUM* number) const {
    auto result = std::array<unsigned char, 65>{};
    const auto point = owned<EC_POINT>{EC_POINT_new(group_.get()), EC_POINT_free};
    const auto is_done
      = point
        && EC_POINT_mul(
             group_.get(), point.get(), number, nullptr, nullptr, context_.get())
             == 1
        && EC_POINT_point2oct(
             group_.get(), point.get(), POINT_CONVERSION_UNCOMPRESSED, result.data(),
             result.size(), context_.get())
             == result.size();
    TROUPE_ASSERT(is_done);
    return result;
  }

  owned<EC_GROUP> group_{EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1), EC_GROUP_free};
  owned<BN_CTX> context_{BN_CTX_new(), BN_CTX_free};
};

bool set_serial(X509* x, const unsigned char* bytes) {
  const auto number = big_number(BN_bin2bn(bytes, serial_bytes, nullptr));
  return BN_to_ASN1_INTEGER(number.get(), X509_get_serialNumber(x)) != nullptr;
}

/// Names the type of the text, because the default depends on the machine's configuration.
bool set_subject(X509* x, const std::string& name) {
  const auto add = [x](int field, std::string_view text) {
    return X509_NAME_add_entry_by_NID(
             X509_get_subject_name(x), field, V_ASN1_UTF8STRING, bytes_of(text),
             static_cast<int>(text.size()), -1, 0)
           == 1;
  };
  return add(NID_organizationName, "troupe")
         && add(NID_commonName, std::string_view{name}.substr(0, common_name_bytes_max));
}

bool set_times(X509* x, std::int64_t begin, std::int64_t end) {
  return ASN1_TIME_set(X509_getm_notBefore(x), begin) != nullptr
         && ASN1_TIME_set(X509_getm_notAfter(x), end) != nullptr;
}

bool add_extensions(
  X509* x, X509* issuer, std::initializer_list<std::pair<int, const char*>> all) {
  auto context = X509V3_CTX{};
  X509V3_set_ctx(&context, issuer, x, nullptr, nullptr, 0);
  return std::ranges::all_of(all, [&](const std::pair<int, const char*>& each) {
    const auto made = owned<X509_EXTENSION>{
      X509V3_EXT_nconf_nid(nullptr, &context, each.first, each.second),
      X509_EXTENSION_free};
    return made && X509_add_ext(x, made.get(), -1) == 1;
  });
}

bool looks_like_address(std::string_view host) {
  return host.find(':') != host.npos
         || host.find_first_not_of("0123456789.") == host.npos;
}

bool add_hosts(X509* x, const std::vector<std::string>& hosts) {
  const auto names = owned<GENERAL_NAMES>{GENERAL_NAMES_new(), GENERAL_NAMES_free};
  for (const auto& host : hosts) {
    auto* name = a2i_GENERAL_NAME(
      nullptr, nullptr, nullptr, looks_like_address(host) ? GEN_IPADD : GEN_DNS,
      host.c_str(), 0);
    if (name == nullptr || sk_GENERAL_NAME_push(names.get(), name) <= 0) {
      GENERAL_NAME_free(name);
      return false;
    }
  }
  return X509_add1_ext_i2d(x, NID_subject_alt_name, names.get(), 0, X509V3_ADD_DEFAULT)
         == 1;
}

/// Replaces the signature of `x` by one that is the same each time.
void sign_repeatably(X509* x, const p256& curve, const BIGNUM* key, const secret& seed) {
  unsigned char* content = nullptr;
  const auto size = i2d_re_X509_tbs(x, &content);
  auto digest = sha256_digest{};
  const auto is_hashed = size > 0
                         && EVP_Digest(
                              content, static_cast<std::size_t>(size), digest.data(),
                              nullptr, EVP_sha256(), nullptr)
                              == 1;
  OPENSSL_free(content);
  TROUPE_ASSERT(is_hashed);
  const auto nonce
    = curve.derive(seed, "nonce" + std::string{digest.begin(), digest.end()});
  const auto signature = curve.sign(key, nonce.get(), digest);
  const ASN1_BIT_STRING* place = nullptr;
  X509_get0_signature(&place, nullptr, x);
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): OpenSSL has no function to set it.
  auto* to = const_cast<ASN1_BIT_STRING*>(place);
  const auto is_set
    = ASN1_STRING_set(to, signature.data(), static_cast<int>(signature.size())) == 1;
  TROUPE_ASSERT(is_set);
}

/// Empty if it fails. `key` may be null.
std::string pem_of(std::initializer_list<X509*> certificates, EVP_PKEY* key) {
  const auto text = owned<BIO>{BIO_new(BIO_s_mem()), BIO_vfree};
  const auto is_written
    = text
      && std::ranges::all_of(
        certificates, [&](X509* x) { return PEM_write_bio_X509(text.get(), x) == 1; })
      && (key == nullptr || PEM_write_bio_PrivateKey(text.get(), key, nullptr, nullptr, 0, nullptr, nullptr) == 1);
  if (!is_written)
    return {};
  auto result = std::string(BIO_ctrl_pending(text.get()), '\0');
  BIO_read(text.get(), result.data(), static_cast<int>(result.size()));
  return result;
}

bool is_dns_name(std::string_view x) {
  constexpr auto name_bytes_max = std::size_t{253};
  constexpr auto label_bytes_max = std::size_t{63};
  if (
    x.size() > name_bytes_max
    || x.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") != x.npos)
    return false;
  for (;;) {
    const auto label = x.substr(0, x.find('.'));
    if (label.empty() || label.size() > label_bytes_max)
      return false;
    if (label.size() == x.size())
      return true;
    x.remove_prefix(label.size() + 1);
  }
}

} // namespace

struct certificate_authority::root {
  owned<EVP_PKEY> key;
  owned<X509> certificate;
};

bool certificate_spec::is_due(std::int64_t at) const {
  return at - now >= std::max<std::int64_t>(life.count() / 3, 1)
         || now - at > certificate_lead.count() / 24;
}

certificate_authority::certificate_authority(const secret& seed) {
  const auto curve = p256{};
  const auto number = curve.derive(seed, "key");
  auto key = curve.key_of(number.get());
  auto certificate = owned<X509>{X509_new(), X509_free};
  auto* x = certificate.get();
  auto id
    = sha256_digest{}; // Clients find a root by its name, so each cluster has another.
  const auto is_made
    = x != nullptr && X509_set_version(x, X509_VERSION_3) == 1
      && X509_set_pubkey(x, key.get()) == 1
      && X509_pubkey_digest(x, EVP_sha256(), id.data(), nullptr) == 1
      && set_serial(x, id.data())
      && set_subject(
        x,
        fmt::format("troupe cluster {:02x}", fmt::join(id.begin(), id.begin() + 6, "")))
      && X509_set_issuer_name(x, X509_get_subject_name(x)) == 1
      && set_times(x, root_begin, root_end)
      && add_extensions(
        x, x,
        {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
         {NID_key_usage, "critical,keyCertSign,cRLSign"},
         {NID_ext_key_usage, "serverAuth"},
         {NID_subject_key_identifier, "hash"}})
      && X509_sign(x, key.get(), EVP_sha256()) > 0;
  TROUPE_ASSERT(is_made);
  sign_repeatably(x, curve, number.get(), seed);
  const auto is_valid = X509_verify(x, key.get()) == 1;
  TROUPE_ASSERT(is_valid);
  root_ = std::make_shared<const root>(root{std::move(key), std::move(certificate)});
}

std::string certificate_authority::root_pem() const {
  return pem_of({root_->certificate.get()}, nullptr);
}

std::string certificate_authority::fingerprint() const {
  auto digest = sha256_digest{};
  const auto is_done
    = X509_digest(root_->certificate.get(), EVP_sha256(), digest.data(), nullptr) == 1;
  TROUPE_ASSERT(is_done);
  return fmt::format("{:02X}", fmt::join(digest, ":"));
}

expected<secret> certificate_authority::issue(const certificate_spec& x) const {
  const auto key
    = owned<EVP_PKEY>{EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"), EVP_PKEY_free};
  const auto certificate = owned<X509>{X509_new(), X509_free};
  auto* made = certificate.get();
  auto* issuer = root_->certificate.get();
  auto serial = std::array<unsigned char, serial_bytes>{};
  const auto is_made
    = key && certificate && RAND_bytes(serial.data(), serial_bytes) == 1
      && X509_set_version(made, X509_VERSION_3) == 1 && set_serial(made, serial.data())
      && X509_set_pubkey(made, key.get()) == 1 && set_subject(made, x.node)
      && X509_set_issuer_name(made, X509_get_subject_name(issuer)) == 1
      && set_times(made, x.now - certificate_lead.count(), x.now + x.life.count())
      && add_extensions(
        made, issuer,
        {{NID_basic_constraints, "critical,CA:FALSE"},
         {NID_key_usage, "critical,digitalSignature"},
         {NID_ext_key_usage, "serverAuth"},
         {NID_subject_key_identifier, "hash"},
         {NID_authority_key_identifier, "keyid:always"}})
      && add_hosts(made, x.hosts) && X509_sign(made, root_->key.get(), EVP_sha256()) > 0;
  auto text = is_made ? pem_of({made, issuer}, key.get()) : std::string{};
  ERR_clear_error();
  if (text.empty())
    return fail(ec::system, "OpenSSL cannot make a certificate for this node");
  return secret{std::move(text)};
}

std::optional<std::string> certificate_host(std::string_view text) {
  if (text.starts_with('[') && text.ends_with(']'))
    text = text.substr(1, text.size() - 2);
  else if (text.ends_with('.'))
    text.remove_suffix(1);
  auto host = lower_case(text);
  if (!looks_like_address(host)) {
    const auto name = std::string_view{host}.substr(host.starts_with("*.") ? 2 : 0);
    return is_dns_name(name) ? std::optional{host} : std::nullopt;
  }
  const auto address
    = owned<ASN1_OCTET_STRING>{a2i_IPADDRESS(host.c_str()), ASN1_OCTET_STRING_free};
  if (
    !address || host.find_first_not_of("0123456789abcdef.:") != host.npos
    || host.find_first_not_of("0.:") == host.npos)
    return std::nullopt;
  return host;
}

} // namespace troupe::cluster
