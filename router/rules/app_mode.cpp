#include "router/rules/app_mode.hpp"

#include "router/rules/named_functions.hpp"

#include <utility>

namespace troupe::router {

namespace {

named_functions<app_mode>& known_modes() {
  static auto result = named_functions<app_mode>{};
  return result;
}

} // namespace

void add_cluster_mode(const std::string& name, app_mode decide) {
  known_modes().add(name, std::move(decide));
}

std::shared_ptr<const app_mode> find_app_mode(std::string_view name) {
  return known_modes().find(name);
}

} // namespace troupe::router
