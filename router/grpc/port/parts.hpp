/// The parts (modules) of a node that serve gRPC clients and use gRPC servers.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router::grpc {

/// Returns the module whose actors serve the gRPC requests that arrive at the HTTP port.
[[nodiscard]] parts::part grpc_part();

/// Returns the module that registers external gRPC servers as instances of the cluster's services.
[[nodiscard]] parts::part providers_part();

} // namespace troupe::router::grpc
