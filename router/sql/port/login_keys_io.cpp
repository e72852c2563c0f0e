#include "router/sql/port/login_keys_io.hpp"

#include "router/sql/protocol/certificate.hpp"

namespace troupe::router {

void sql_login_keys::prepare() {
  if (!rsa_.valid())
    rsa_ = std::async(std::launch::async | std::launch::deferred, sql_rsa_key::make);
}

const sql_rsa_key* sql_login_keys::rsa() {
  prepare();
  const auto& key = rsa_.get();
  return key ? &*key : nullptr;
}

std::shared_ptr<const tls_certificates> sql_login_keys::certificate() {
  if (certificate_)
    return certificate_;
  if (const auto text = make_server_certificate())
    if (const auto made = tls_certificates::from_pem(*text))
      certificate_ = *made;
  return certificate_;
}

} // namespace troupe::router
