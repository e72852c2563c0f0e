/// The settings of moves.
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"
#include "actors/base/error.hpp"

#include <chrono>
#include <vector>

namespace troupe::sql {

struct move_config {
  std::chrono::milliseconds move_pause_max{2'000};
  std::chrono::milliseconds keep_moved{86'400'000};

  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::sql
