#include "actors/net/tls_io.hpp"
#include "cluster/authority/authority.hpp"
#include "cluster/keys/tls_channel.hpp"
#include "router/http/client_tls.pb.h"
#include "router/http/client_tls_config.hpp"
#include "router/http/parts.hpp"

#include <utility>

namespace troupe::router {

namespace {

void root_certificate(
  const parts::rpc_context& in, const v1::RootCertificateQuery&,
  const parts::answer<v1::RootCertificateQuery>& to) {
  const auto* keys = in.get<cluster::tls_keys*>();
  if (keys == nullptr)
    return to.fail(
      fail(ec::wrong_state, "the nodes use no key, so they make no certificates"));
  const auto authority = cluster::certificate_authority{keys->keys()->authority()};
  const auto& config = in.node->config_of<client_tls_config>();
  auto reply = v1::RootCertificateQuery::Reply{};
  reply.set_pem(authority.root_pem());
  reply.set_fingerprint(authority.fingerprint());
  reply.set_in_use(config.automatic && config.certificates.empty());
  to(std::move(reply));
}

error check_certificate_files(const config_set& config) {
  const auto loaded
    = actors::tls_certificates::load(config.of<client_tls_config>().certificates);
  return loaded
           ? error{}
           : fail(ec::invalid_config, "tls.certificates: " + sentence_of(loaded.error()));
}

} // namespace

parts::part client_tls_part() {
  return {
    .name = "client-tls",
    .config = {schema_of<client_tls_config>()},
    .rpcs = {parts::using_services(parts::read_only(root_certificate))},
    .check_files = check_certificate_files};
}

} // namespace troupe::router
