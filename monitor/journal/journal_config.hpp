/// The settings of the journal, the cluster's log of events and of operators' actions.
#pragma once

#include "actors/base/config_key.hpp"

#include <chrono>
#include <vector>

namespace troupe::monitor {

struct journal_config {
  std::chrono::milliseconds keep{std::chrono::days{30}}; ///< Hides older events.

  /// Returns the name, description and valid range of each setting.
  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::monitor
