/// Types of rules that apps have added: functions that decide about one provider.
#pragma once

#include "actors/base/error.hpp"
#include "router/rules/call_info.hpp"
#include "router/rules/choice_table.hpp"
#include "router/rules/rule.hpp"

#include <functional>
#include <string>
#include <vector>

namespace troupe::router {

/// What such a rule sees.
struct app_rule_call {
  const call_info& call;
  const call_side& caller;
  const call_side& provider;
  const std::string& argument; ///< As the rule has it.
};

/// Returns true to keep the provider. Called from several threads at once, for each call and
/// provider. Must not block.
using app_rule_type = std::function<bool(const app_rule_call&)>;

/// Replaces a type with the same name. Thread-safe.
void add_rule_type(const std::string& name, app_rule_type keeps);

/// Tells for each provider whether the rule keeps it. Fails with ec::not_found if this program has
/// no such type of rules.
[[nodiscard]] expected<std::vector<bool>> run_app_rule(
  const app_rule& what, const call_info& call, const call_side& caller,
  const std::vector<route_provider>& providers);

} // namespace troupe::router
