/// Declares the part (pluggable component of a node) that configures TLS for outside clients.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router {

/// Provides the TLS settings of all client ports, and the rpc that returns the root certificate.
[[nodiscard]] parts::part client_tls_part();

} // namespace troupe::router
