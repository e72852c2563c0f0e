#include "router/front/proxy/tls_client_io.hpp"

#include "actors/os/read_text.hpp"

#include <map>
#include <mutex>
#include <utility>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

namespace troupe::router::front {

namespace {

/// Returns whether `pem` has a certificate.
bool trust_authorities(SSL_CTX* context, const std::string& pem) {
  const auto source = std::unique_ptr<BIO, void (*)(BIO*)>{
    BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), BIO_vfree};
  auto result = false;
  while (auto* next = PEM_read_bio_X509_AUX(source.get(), nullptr, nullptr, nullptr)) {
    result = X509_STORE_add_cert(SSL_CTX_get_cert_store(context), next) == 1 || result;
    X509_free(next);
  }
  return result;
}

/// Returns null if the authorities cannot be used.
std::shared_ptr<SSL_CTX>
make_client_context(const group_config& group, const std::string& pem) {
  auto result = std::shared_ptr<SSL_CTX>{SSL_CTX_new(TLS_client_method()), SSL_CTX_free};
  auto* x = result.get();
  SSL_CTX_set_min_proto_version(x, TLS1_2_VERSION);
  SSL_CTX_set_options(x, SSL_OP_NO_RENEGOTIATION | SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_mode(
    x, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE
         | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  if (!group.tls_verify)
    return result;
  SSL_CTX_set_verify(x, SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_verify_depth(x, static_cast<int>(group.tls_verify_depth));
  const auto is_loaded = group.tls_ca.empty() ? SSL_CTX_set_default_verify_paths(x) == 1
                                              : trust_authorities(x, pem);
  ERR_clear_error(); // The end of the text is an error for OpenSSL.
  return is_loaded ? result : nullptr;
}

} // namespace

expected<std::shared_ptr<const tls_client>> tls_client::of(const group_config& group) {
  const auto has_file = group.tls_verify && !group.tls_ca.empty();
  auto pem
    = has_file
        ? actors::read_regular_file("the file of authorities (tls_ca)", group.tls_ca)
        : expected<std::string>{std::string{}};
  if (!pem)
    return fail(ec::invalid_config, sentence_of(pem.error()));
  // Parsing the authorities of a system takes some 50 ms.
  static auto mutex = std::mutex{};
  static auto known = std::map<std::string, std::weak_ptr<const tls_client>>{};
  const auto lock = std::lock_guard{mutex};
  std::erase_if(known, [](const auto& x) { return x.second.expired(); });
  const auto trusted = has_file           ? "file " + *pem
                       : group.tls_verify ? "system"
                                          : "anybody";
  auto& entry = known[std::to_string(group.tls_verify_depth) + trusted];
  if (auto found = entry.lock())
    return {std::move(found)};
  auto result = std::make_shared<tls_client>();
  result->context_ = make_client_context(group, *pem);
  if (!result->context_)
    return fail(
      ec::invalid_config,
      "'" + group.tls_ca + "' (tls_ca) has no certificate in PEM format");
  entry = result;
  return {std::move(result)};
}

SSL* tls_client::begin(std::string host, const tls_resumption& former) const {
  auto result = std::unique_ptr<SSL, void (*)(SSL*)>{SSL_new(context_.get()), SSL_free};
  if (!result)
    return nullptr;
  if (host.ends_with('.')) // Source for this and for addresses: RFC 6066, section 3.
    host.pop_back();
  auto* checks = SSL_get0_param(result.get());
  const auto is_name
    = !host.empty() && X509_VERIFY_PARAM_set1_ip_asc(checks, host.c_str()) != 1;
  if (
    is_name
    && (X509_VERIFY_PARAM_set1_host(checks, host.data(), host.size()) != 1
        || SSL_set_tlsext_host_name(result.get(), host.data()) != 1))
    return nullptr;
  // A copy, because OpenSSL spoils the session of a connection that ends without a farewell.
  if (auto* copy = former ? SSL_SESSION_dup(former.get()) : nullptr) {
    SSL_set_session(result.get(), copy);
    SSL_SESSION_free(copy);
  }
  return result.release();
}

bool tls_client::is_established(const SSL* x) { return SSL_is_init_finished(x) == 1; }

tls_resumption tls_client::resumption_of(const SSL* x) {
  const auto* session = SSL_get0_session(x);
  if (session == nullptr || SSL_SESSION_is_resumable(session) != 1)
    return nullptr;
  return {SSL_SESSION_dup(session), SSL_SESSION_free};
}

std::string tls_client::failure_of(const SSL* x) {
  const auto code = ERR_peek_last_error();
  if (code == 0)
    return {};
  const auto* reason = ERR_reason_error_string(code);
  auto result = std::string{"TLS: "} + (reason != nullptr ? reason : "unknown error");
  if (ERR_GET_REASON(code) == SSL_R_CERTIFICATE_VERIFY_FAILED)
    result.append(": ").append(X509_verify_cert_error_string(SSL_get_verify_result(x)));
  return result;
}

} // namespace troupe::router::front
