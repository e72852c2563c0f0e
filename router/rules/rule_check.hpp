/// Lints the routing rules that narrow down which providers (serving nodes) a service call may use.
#pragma once

#include "router/rules/rule.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

enum class rule_fault : std::uint8_t {
  unreachable,   ///< It applies to no call, or a rule before it blocks all of its calls.
  shadowed,      ///< An earlier rule has removed all providers that it would remove.
  contradictory, ///< Another rule demands other providers for all of its calls.
  always_empty,  ///< No provider can ever satisfy the rule.
};

[[nodiscard]] std::string_view to_string(rule_fault x);

struct rule_finding {
  rule_fault fault{};
  std::string rule; ///< The name of the faulty rule.
  text_place at;    ///< Its line and column in the rule file.
  std::string why;  ///< Includes the remedy.
};

/// Returns at most one finding for each enabled rule, in the order of their places. Combinations
/// of several rules are not examined, so there may be faults without a finding.
/// Cost: O(rules^2).
[[nodiscard]] std::vector<rule_finding> check_rules(const std::vector<routing_rule>& all);

} // namespace troupe::router
