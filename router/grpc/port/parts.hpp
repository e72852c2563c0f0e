/// The parts (modules) of a node that serve gRPC clients and use gRPC servers.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router::grpc {

/// Has the actors that serve the gRPC requests of the HTTP port.
[[nodiscard]] parts::part grpc_part();

/// Registers external gRPC servers as instances of the cluster's services.
[[nodiscard]] parts::part providers_part();

} // namespace troupe::router::grpc
