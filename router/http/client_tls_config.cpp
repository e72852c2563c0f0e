#include "router/http/client_tls_config.hpp"

#include "cluster/authority/authority.hpp"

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
      "How often the files of the certificates are checked for changes. With tls.automatic, "
      "how often the addresses of the machine are, while clients connect."),
    key(
      "automatic", &c::automatic,
      "Lets the node make and renew a certificate for the Redis, HTTP and SQL ports, which "
      "then accept TLS only. It needs a cluster key. 'troupe key ca' prints the root. "
      "tls.certificates overrides it."),
    key(
      "names", &c::names,
      "Further DNS names and IP addresses for the certificate of tls.automatic. It always has "
      "the host name, the addresses of the machine, and the advertised hosts."),
    key(
      "certificate_life", &c::certificate_life, {3s, 24h * 396},
      "How long a certificate of tls.automatic is valid. It is renewed after a third of this "
      "time. Shorter tolerates less difference between the clocks of node and clients.")};
  return result;
}

error client_tls_config::validate() const {
  for (const auto& x : names)
    if (!cluster::certificate_host(x))
      return fail(
        ec::invalid_config,
        "tls.names: '" + x
          + "' is no DNS name or IP address; write it in ASCII, without a scheme or port",
        "tls.names");
  return check_ranges(keys(), *this);
}

} // namespace troupe::router
