/// Settings of the check of stored types. `keys()` describes them.
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"
#include "actors/base/error.hpp"

#include <string>
#include <vector>

namespace troupe::router {

struct types_config {
  std::vector<std::string> allow_change;

  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::router
