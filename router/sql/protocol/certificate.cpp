#include "router/sql/protocol/certificate.hpp"

#include <memory>

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

namespace troupe::sql {

expected<std::string> make_server_certificate() {
  const auto key = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>{
    EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"), EVP_PKEY_free};
  const auto certificate
    = std::unique_ptr<X509, decltype(&X509_free)>{X509_new(), X509_free};
  const auto text
    = std::unique_ptr<BIO, decltype(&BIO_free)>{BIO_new(BIO_s_mem()), BIO_free};
  auto* x = certificate.get();
  const auto* name = reinterpret_cast<const unsigned char*>("database server");
  // RFC 5280, section 4.1.2.5, has this date for certificates that do not expire.
  const auto is_made
    = key && certificate && text && X509_set_version(x, X509_VERSION_3) == 1
      && ASN1_INTEGER_set(X509_get_serialNumber(x), 1) == 1
      && ASN1_TIME_set_string_X509(X509_getm_notBefore(x), "20000101000000Z") == 1
      && ASN1_TIME_set_string_X509(X509_getm_notAfter(x), "99991231235959Z") == 1
      && X509_NAME_add_entry_by_txt(
           X509_get_subject_name(x), "CN", MBSTRING_ASC, name, -1, -1, 0)
           == 1
      && X509_set_issuer_name(x, X509_get_subject_name(x)) == 1
      && X509_set_pubkey(x, key.get()) == 1 && X509_sign(x, key.get(), EVP_sha256()) > 0
      && PEM_write_bio_PrivateKey(
           text.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr)
           == 1
      && PEM_write_bio_X509(text.get(), x) == 1;
  if (!is_made)
    return fail(ec::system, "OpenSSL cannot make a certificate for the database server");
  auto result = std::string(BIO_ctrl_pending(text.get()), '\0');
  BIO_read(text.get(), result.data(), static_cast<int>(result.size()));
  return result;
}

} // namespace troupe::sql
