/// Applies rules to the providers of a service, one rule after the other, for one kind of calls.
/// `rule.hpp` says what the rules mean.
#pragma once

#include "actors/base/error.hpp"
#include "router/rules/choice_table.hpp"
#include "router/rules/explanation.hpp"
#include "router/rules/rule.hpp"

#include <string>
#include <vector>

namespace troupe::router {

class lane_maker {
public:
  /// For each provider, whether it belongs to the set.
  using selection = std::vector<bool>;

  /// @pre The arguments outlive it. `attached` and `steps` may be null.
  lane_maker(
    const std::vector<route_provider>& providers, const call_side& caller,
    const attached_texts* attached, explanation* steps);

  /// @pre `rule` has a condition or a tag.
  void apply(const routing_rule& rule);

  /// @param kept What the script or the function of the app has returned.
  void apply_script(const routing_rule& rule, const expected<selection>& kept);

  /// @param drawn The rule to whose share the call belongs; null: to none.
  void apply_share(const routing_rule& rule, const routing_rule* drawn);

  /// Adds a step to the explanation, if there is one.
  void tell(const routing_rule& rule, const std::string& what) const;

  /// Whether the last rule lets the calls fail.
  [[nodiscard]] bool is_blocked() const { return is_blocked_; }
  [[nodiscard]] const selection& preferred() const { return preferred_; }
  [[nodiscard]] const selection& allowed() const { return allowed_; }

private:
  [[nodiscard]] selection kept_by(
    const routing_rule& rule, const call_side& caller,
    const attached_texts* attached) const;
  void apply_node_tag(const routing_rule& rule, const tag_rule& tag);
  void apply_attached_tag(const routing_rule& rule, const tag_rule& tag);
  void narrow(const routing_rule& rule, const selection& kept, bool is_forced);
  [[nodiscard]] std::string names_of(const selection& x) const;

  const std::vector<route_provider>& providers_;
  const call_side& caller_;
  const attached_texts* attached_;
  explanation* steps_;
  selection preferred_;
  selection allowed_;
  bool is_blocked_ = false;
};

} // namespace troupe::router
