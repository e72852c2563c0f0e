/// The settings of the journal. `keys()` describes them.
#pragma once

#include "actors/base/config_key.hpp"

#include <chrono>
#include <vector>

namespace troupe::monitor {

struct journal_config {
  std::chrono::milliseconds keep{std::chrono::days{30}};

  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::monitor
