/// The interface through which the load balancer gets its TLS certificates. The implementation
/// publishes a pointer to itself in the node's service locator. Thread-safe.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/net/tls_io.hpp"
#include "router/front/routes/site.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front {

class site_certificates : public noncopyable {
public:
  site_certificates() = default;

  /// Reports the sites (virtual hosts) of a new configuration. Must not block.
  virtual void sites_are(const std::vector<site>& sites) = 0;

  /// Whether `current` reflects the cluster's stored certificates and the latest `sites_are`.
  [[nodiscard]] virtual bool has_caught_up() const = 0;

  /// Returns the certificates to use for a new connection. Never null.
  [[nodiscard]] virtual std::shared_ptr<const actors::tls_certificates>
  current() const = 0;

  /// The answer to /.well-known/acme-challenge/`token`, or an empty text if there is none.
  [[nodiscard]] virtual std::string challenge(std::string_view token) const = 0;

protected:
  ~site_certificates() = default;
};

} // namespace troupe::router::front
