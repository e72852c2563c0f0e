/// The methods that troupe adds to services, such as `troupe.keys`.
///
/// Who writes a rule for all methods thinks of those in the .proto file. So the access rules that
/// name a built-in method, without a pattern, replace all others for it.
#pragma once

#include "router/rules/rule.hpp"

#include <string_view>
#include <vector>

namespace troupe::router {

[[nodiscard]] inline bool is_built_in(std::string_view method) {
  return method.starts_with("troupe.");
}

/// Whether `method` is built in, and one of `rules` names it.
/// @pre All rules are access rules.
[[nodiscard]] bool
has_own_rule(const std::vector<routing_rule>& rules, std::string_view method);

} // namespace troupe::router
