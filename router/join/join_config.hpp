/// The settings of the section `join`.
#pragma once

#include "actors/base/config_key.hpp"
#include "actors/base/error.hpp"

#include <string>
#include <vector>

namespace troupe::router {

struct join_config {
  std::string seeds_dir;

  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::router
