/// The section [clocks] of the settings.
#pragma once

#include "actors/base/config_key.hpp"

#include <chrono>
#include <vector>

namespace troupe::clocks {

struct clocks_config {
  std::chrono::milliseconds offset_max{5'000};
  std::chrono::milliseconds compare_interval{10'000};

  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::clocks
