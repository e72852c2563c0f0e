/// Which services cross between Dubbo's registry and troupe's. `keys()` describes the settings.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/config_key.hpp"

#include <string>
#include <vector>

namespace troupe::dubbo {

struct dubbo_config {
  std::string root = "dubbo";
  std::vector<std::string> adopt{};
  std::vector<std::string> idempotent{};
  std::vector<std::string> announce{};
  actors::address advertise{};

  /// The settings with their descriptions.
  [[nodiscard]] static const std::vector<config_key>& keys();

  /// Returns none, or ec::invalid_config naming the key and the value.
  [[nodiscard]] error validate() const;
};

} // namespace troupe::dubbo
