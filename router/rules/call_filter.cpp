#include "router/rules/call_filter.hpp"

#include "router/rules/named_functions.hpp"

#include <utility>

namespace troupe::router {

namespace {

named_functions<call_filter>& known_filters() {
  static auto result = named_functions<call_filter>{};
  return result;
}

} // namespace

void add_filter(const std::string& name, call_filter check) {
  known_filters().add(name, std::move(check));
}

std::shared_ptr<const call_filter> find_filter(std::string_view name) {
  return known_filters().find(name);
}

} // namespace troupe::router
