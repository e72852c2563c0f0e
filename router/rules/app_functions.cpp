#include "router/rules/app_functions.hpp"

#include "actors/base/containers.hpp"

#include <mutex>
#include <utility>

namespace troupe::router {

namespace {

// Functions that apps have added, and that settings and rules name. Thread-safe.

template <class Function>
class named_functions {
public:
  /// Replaces a function with the same name.
  void add(const std::string& name, Function x) {
    const auto guard = std::scoped_lock{mutex_};
    all_[name] = std::make_shared<const Function>(std::move(x));
  }

  /// Null if there is none.
  [[nodiscard]] std::shared_ptr<const Function> find(std::string_view name) {
    const auto guard = std::scoped_lock{mutex_};
    return find_or(all_, name);
  }

private:
  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<const Function>, std::less<>> all_;
};

named_functions<app_mode>& known_modes() {
  static auto result = named_functions<app_mode>{};
  return result;
}

named_functions<app_rule_type>& known_types() {
  static auto result = named_functions<app_rule_type>{};
  return result;
}

named_functions<call_filter>& known_filters() {
  static auto result = named_functions<call_filter>{};
  return result;
}

} // namespace

void add_cluster_mode(const std::string& name, app_mode decide) {
  known_modes().add(name, std::move(decide));
}

std::shared_ptr<const app_mode> find_app_mode(std::string_view name) {
  return known_modes().find(name);
}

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

void add_filter(const std::string& name, call_filter check) {
  known_filters().add(name, std::move(check));
}

std::shared_ptr<const call_filter> find_filter(std::string_view name) {
  return known_filters().find(name);
}

} // namespace troupe::router
