#include "router/sql/port/login_keys_io.hpp"

#include "router/sql/protocol/certificate.hpp"

namespace troupe::sql {

void login_keys::prepare() {
  if (!rsa_.valid())
    rsa_ = std::async(std::launch::async | std::launch::deferred, rsa_key::make);
}

const rsa_key* login_keys::rsa() {
  prepare();
  const auto& key = rsa_.get();
  return key ? &*key : nullptr;
}

std::shared_ptr<const actors::tls_certificates> login_keys::certificate() {
  if (certificate_)
    return certificate_;
  if (const auto text = make_server_certificate())
    if (const auto made = actors::tls_certificates::from_pem(*text))
      certificate_ = *made;
  return certificate_;
}

} // namespace troupe::sql
