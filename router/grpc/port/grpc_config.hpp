/// The settings for gRPC, Connect and Triple clients. `keys()` describes them.
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"

#include <chrono>
#include <vector>

namespace troupe::router::grpc {

struct config {
  byte_size message_max = mib(4);
  std::chrono::milliseconds deadline = std::chrono::hours{1};

  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::router::grpc
