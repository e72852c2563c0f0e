/// Services that decide who may call others.
///
/// The list `callers` of an access rule can have elements like `ask:iam.Access`. They stand for
/// all whom the service `iam.Access` admits.
#pragma once

#include "router/rules/rule.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

inline constexpr auto authorizer_mark = std::string_view{"ask:"};

/// The method that a provider calls.
inline constexpr auto authorize_method = std::string_view{"Authorize"};

/// The services that may admit callers of `method` whom `check_access` refuses.
/// @pre All rules are access rules.
[[nodiscard]] std::vector<std::string>
authorizers_of(const std::vector<routing_rule>& rules, std::string_view method);

} // namespace troupe::router
