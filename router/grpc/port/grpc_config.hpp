/// The settings `grpc.*`, for the calls of gRPC, Connect and Triple (Dubbo) clients to a node.
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"

#include <chrono>
#include <vector>

namespace troupe::router::grpc {

struct config {
  byte_size message_max = mib(4); ///< The largest request, also after decompression.
  /// The timeout of a unary call to an external gRPC server, if client and service set none.
  std::chrono::milliseconds deadline = std::chrono::hours{1};

  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::router::grpc
