/// Access control for a service's *host*, the actor that executes its calls. Checks, in this order:
/// internal and built-in methods, the access rules with the *authorizers* (services that allow or
/// deny calls) that they name, and the filters of the app. Not thread-safe.
#pragma once

#include "router/calls/service.hpp"
#include "router/rules/authorizations.hpp"

namespace troupe::router {

class host_access {
public:
  /// The dependencies. What they refer to must outlive the `host_access`.
  struct tools {
    service_runtime& runtime; ///< Calls the authorizers.
    const service_definition& service;
    const std::string& node; ///< This node's name.
    const authorizer_config& authorizers;
    bool awaits_rules = false; ///< Calls fail with ec::busy until the rules are known.
    /// Returns a function that delivers the present call to the host again.
    std::function<authorizations::continuation(const invocation&)> defer;
  };

  explicit host_access(tools with) : with_{std::move(with)} {}

  /// The policy has the rules and settings of the service. It is null until they arrive.
  [[nodiscard]] const choice_table* policy() const { return policy_.get(); }
  void set_policy(choice_table_ptr x) { policy_ = std::move(x); }
  [[nodiscard]] bool knows_rules() const; ///< Always true without `awaits_rules`.

  /// Returns why `x` is refused, or an empty error if it is admitted. Returns nothing if `x` is
  /// deferred until an authorizer has answered. Then the result of `defer` runs; check `x` again.
  [[nodiscard]] std::optional<error> check(const invocation& x);

private:
  [[nodiscard]] std::optional<error> ask_authorizers(const invocation& x, error why);
  [[nodiscard]] bool wait_for(const authorizations::query& what, const invocation& x);
  [[nodiscard]] error filter_error(const invocation& x) const;

  tools with_;
  std::string name_ = to_string(with_.service.name);
  choice_table_ptr policy_;
  authorizations authorizations_{with_.authorizers};
};

} // namespace troupe::router
