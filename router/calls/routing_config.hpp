/// What routing rules see of a node.
#pragma once

#include "actors/base/config_key.hpp"
#include "actors/base/error.hpp"

#include <functional>
#include <map>
#include <string>
#include <vector>

namespace troupe::router {

struct routing_config {
  /// Each is written `name=value`.
  std::vector<std::string> tags{};

  [[nodiscard]] static const std::vector<config_key>& keys();

  /// None, or ec::invalid_config naming key and value.
  [[nodiscard]] error validate() const;

  /// @pre `validate()` is none.
  [[nodiscard]] std::map<std::string, std::string, std::less<>> tag_map() const;
};

} // namespace troupe::router
