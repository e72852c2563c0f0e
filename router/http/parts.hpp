/// The part of a node that configures TLS for its clients.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router {

/// The settings of TLS, which all ports for clients share, and the rpc for the root.
[[nodiscard]] parts::part client_tls_part();

} // namespace troupe::router
