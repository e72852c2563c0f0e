/// Settings of the data router. `keys()` describes them.
#pragma once

#include "actors/base/config_key.hpp"
#include "actors/base/error.hpp"
#include "router/data/forwards.hpp"

#include <chrono>
#include <vector>

namespace troupe::router {

struct data_router_config {
  forwards_config forwards;

  std::chrono::milliseconds closings_interval{1'000};

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();

  /// Returns none, or ec::invalid_config naming the key, the value and the allowed range.
  [[nodiscard]] error validate() const;
};

} // namespace troupe::router
