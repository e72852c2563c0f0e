/// The settings for gRPC servers that provide services. `keys()` describes them.
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"
#include "actors/base/error.hpp"

#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

namespace troupe::router::grpc {

struct provider_config {
  std::string servers{};
  std::vector<std::string> networks{
    "127.0.0.0/8", "::1", "10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"};
  std::size_t leases_max = 256;
  std::chrono::milliseconds lease{10'000};
  std::chrono::milliseconds check_interval{1'000};
  std::chrono::milliseconds check_deadline{3'000};
  std::chrono::milliseconds finish_calls{20'000};
  byte_size reply_max = mib(4);

  [[nodiscard]] static const std::vector<config_key>& keys();
  [[nodiscard]] error validate() const;
};

} // namespace troupe::router::grpc
