/// Settings of providers.
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"
#include "actors/base/error.hpp"

#include <chrono>
#include <cstddef>
#include <vector>

namespace troupe::router {

struct service_host_config {
  /// Larger accepts more load, smaller refuses calls while another provider may still be in
  /// time.
  std::size_t running_max = 10'000;

  std::size_t streams_max = 5'000;
  std::chrono::milliseconds warm_up{0};
  std::size_t keys_max = 1'000'000;
  byte_size result_bytes_max = mib(64);
  std::chrono::milliseconds retention{120'000};
  std::chrono::milliseconds slow_after{500};

  /// Describes each setting, with its range.
  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::router
