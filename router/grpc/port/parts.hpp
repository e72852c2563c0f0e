/// The part of a node that this folder has.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router::grpc {

/// Has the actors behind `entrance`.
[[nodiscard]] parts::part grpc_part();

/// Makes gRPC servers providers.
[[nodiscard]] parts::part providers_part();

} // namespace troupe::router::grpc
