/// Settings for sharing services with Apache Dubbo through ZooKeeper. Lists accept `*` wildcards.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/config_key.hpp"

#include <string>
#include <vector>

namespace troupe::dubbo {

struct dubbo_config {
  std::string root = "dubbo";            ///< The znode under which Dubbo apps register.
  std::vector<std::string> adopt{};      ///< Dubbo's services that troupe may call.
  std::vector<std::string> idempotent{}; ///< Their methods that may safely run twice.
  std::vector<std::string> announce{};   ///< troupe's services to offer to Dubbo.
  actors::address advertise{}; ///< This node's address for Dubbo. Empty: `http.listen`.

  [[nodiscard]] static const std::vector<config_key>& keys();

  /// Returns none, or ec::invalid_config naming the key and the value.
  [[nodiscard]] error validate() const;
};

} // namespace troupe::dubbo
