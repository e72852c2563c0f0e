#include "router/sql/port/server_tls_io.hpp"

#include <utility>

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

namespace troupe::sql {

expected<std::shared_ptr<const server_tls>>
server_tls::load(const std::string& authorities) {
  auto result = std::make_shared<server_tls>();
  result->context_.reset(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  auto* context = result->context_.get();
  SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_mode(
    context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE
               | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  if (authorities.empty())
    return {std::move(result)};
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  if (SSL_CTX_load_verify_file(context, authorities.c_str()) == 1)
    return {std::move(result)};
  ERR_clear_error();
  return fail(
    ec::invalid_config,
    fmt::format(
      "cannot read certificates from '{}' (sql.server_ca): check the path and its permissions, "
      "and that it is PEM in UTF-8",
      authorities),
    "sql.server_ca");
}

SSL* server_tls::begin(const std::string& host) const {
  auto* result = SSL_new(context_.get());
  SSL_set1_host(result, host.c_str()); // Also takes an IP address.
  return result;
}

bool server_tls::is_established(const SSL* x) { return SSL_is_init_finished(x) == 1; }

} // namespace troupe::sql
