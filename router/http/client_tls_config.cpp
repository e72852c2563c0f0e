#include "router/http/client_tls_config.hpp"

#include "actors/base/config.hpp"

namespace troupe::router {

using namespace std::chrono_literals;

const std::vector<config_key>& client_tls_config::keys() {
  using c = client_tls_config;
  constexpr auto key = config_section<c>{"tls"};
  static const auto result = std::vector{
    key(
      "certificates", &c::certificates,
      "Certificates for the ports of Redis, HTTP and MySQL clients (resp.listen, http.listen, "
      "sql.listen). If there are any, these ports accept TLS only. Each path is a PEM file with a "
      "certificate, its chain and its key, or a folder with fullchain.pem and privkey.pem."),
    key(
      "certificates_interval", &c::certificates_interval, {100ms, 24h},
      "How often the files of the certificates are checked for changes.")};
  return result;
}

error client_tls_config::validate() const { return check_ranges(keys(), *this); }

} // namespace troupe::router
