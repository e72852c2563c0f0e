/// The settings for moving slots. `keys()` describes them. The cluster uses the values of
/// the node that hosts the catalog's master.
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"
#include "actors/base/error.hpp"

#include <chrono>
#include <cstdint>
#include <vector>

namespace troupe::storage {

struct mover_config {
  std::uint32_t slots_at_once = 128;
  byte_size page_bytes = kib(256);
  byte_size rate = mib(32); ///< Per second.
  std::chrono::milliseconds step_max{3'000};
  std::chrono::milliseconds retry_after{500};

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::storage
