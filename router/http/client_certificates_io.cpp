#include "router/http/client_certificates_io.hpp"

#include "actors/base/address.hpp"
#include "cluster/authority/own_certificate_io.hpp"
#include "cluster/authority/posix_own_hosts.hpp"
#include "cluster/model/member.hpp"
#include "router/http/certificates_io.hpp"
#include "router/http/client_tls_config.hpp"

#include <chrono>
#include <utility>

namespace troupe::router {

namespace {

/// All ports of a node share one.
expected<std::shared_ptr<cluster::own_certificate>>
own_certificate_of(const parts::environment& in) {
  if (auto known = in.get<std::shared_ptr<cluster::own_certificate>>())
    return {std::move(known)};
  const auto* keys = in.get<cluster::tls_keys*>();
  if (keys == nullptr)
    return fail(
      ec::invalid_config,
      "tls.automatic needs a cluster key; make one with 'troupe key init', and name it with "
      "--key-file");
  const auto& config = in.config_of<client_tls_config>();
  const auto self = in.get<cluster::member>();
  auto hosts = config.names;
  for (const auto& each : {self.endpoints.http, self.endpoints.resp, self.endpoints.link})
    if (const auto where = actors::parse_address(each))
      hosts.push_back(where->host);
  auto made = cluster::own_certificate::open(
    *keys,
    {self.node.name.value(), std::move(hosts),
     std::chrono::ceil<std::chrono::seconds>(config.certificate_life),
     cluster::hosts_of_machine,
     std::chrono::ceil<std::chrono::seconds>(config.certificates_interval)},
    in.context.log);
  if (made)
    in.locator->put(*made);
  return made;
}

} // namespace

expected<std::function<std::shared_ptr<const actors::tls_certificates>()>>
client_certificates(const parts::environment& in) {
  using result = std::function<std::shared_ptr<const actors::tls_certificates>()>;
  const auto& config = in.config_of<client_tls_config>();
  if (!config.is_on())
    return result{};
  if (config.certificates.empty()) {
    auto own = own_certificate_of(in);
    if (!own)
      return std::move(own.error());
    return result{[made = std::move(*own)] { return made->current(); }};
  }
  auto opened = front_certificates::open(
    config.certificates, config.certificates_interval, in.context.log);
  if (!opened)
    return fail(
      code_of(opened.error()), "tls.certificates: " + sentence_of(opened.error()));
  return result{
    [files = std::shared_ptr{std::move(*opened)}] { return files->current(); }};
}

} // namespace troupe::router
