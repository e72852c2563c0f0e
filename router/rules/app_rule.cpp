#include "router/rules/app_rule.hpp"

#include "router/rules/named_functions.hpp"

#include <utility>

namespace troupe::router {

namespace {

named_functions<app_rule_type>& known_types() {
  static auto result = named_functions<app_rule_type>{};
  return result;
}

} // namespace

void add_rule_type(const std::string& name, app_rule_type keeps) {
  known_types().add(name, std::move(keeps));
}

expected<std::vector<bool>> run_app_rule(
  const app_rule& what, const call_info& call, const call_side& caller,
  const std::vector<route_provider>& providers) {
  const auto keeps = known_types().find(what.type);
  if (!keeps)
    return fail(
      ec::not_found, "the program of this node has no type of rules '" + what.type + "'");
  auto result = std::vector<bool>{};
  for (const auto& x : providers)
    result.push_back((*keeps)({call, caller, x.who, what.argument}));
  return result;
}

} // namespace troupe::router
