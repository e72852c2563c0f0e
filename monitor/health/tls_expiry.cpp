#include "monitor/health/tls_expiry.hpp"

#include "actors/net/tls_identity.hpp"

#include <filesystem>
#include <memory>
#include <system_error>

#include <openssl/bio.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

namespace troupe::monitor {

std::optional<std::chrono::seconds>
certificate_left(const std::string& path, std::int64_t now_seconds) {
  auto failure = std::error_code{};
  const auto is_folder = std::filesystem::is_directory(path, failure);
  const auto texts = actors::read_pem_files({is_folder ? path + "/fullchain.pem" : path});
  if (!texts || texts->empty())
    return std::nullopt;
  const auto text = actors::tidy_pem(texts->front().text);
  const auto file = std::unique_ptr<BIO, int (*)(BIO*)>{
    BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), BIO_free};
  if (!file)
    return std::nullopt;
  const auto found = std::unique_ptr<X509, void (*)(X509*)>{
    PEM_read_bio_X509_AUX(file.get(), nullptr, nullptr, nullptr), X509_free};
  const auto now = std::unique_ptr<ASN1_TIME, void (*)(ASN1_TIME*)>{
    ASN1_TIME_set(nullptr, now_seconds), ASN1_TIME_free};
  auto days = 0;
  auto seconds = 0;
  if (
    !found
    || ASN1_TIME_diff(&days, &seconds, now.get(), X509_get0_notAfter(found.get())) != 1)
    return std::nullopt;
  return std::chrono::days{days} + std::chrono::seconds{seconds};
}

} // namespace troupe::monitor
