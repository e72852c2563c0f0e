/// TLS for the ports of Redis and HTTP clients.
#pragma once

#include "actors/base/error.hpp"
#include "actors/net/tls_io.hpp"
#include "actors/parts/part.hpp"

#include <functional>
#include <memory>

namespace troupe::router {

/// Returns what gives a port the certificates for a new connection, from the settings
/// `tls.certificates` and `tls.automatic`. Empty: no TLS. Fails with ec::invalid_config if a file
/// cannot be used, or if the cluster key is missing.
[[nodiscard]] expected<std::function<std::shared_ptr<const actors::tls_certificates>()>>
client_certificates(const parts::environment& in);

} // namespace troupe::router
