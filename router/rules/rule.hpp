/// Routing rules: which providers (serving nodes) the calls of a service may use.
///
/// The rules of a service are applied one after the other, those with a larger priority first. Each
/// one keeps some of the providers that the rules before it have left. A rule that would keep none
/// is ignored, and the providers that it has removed are still used when all others have failed;
/// with `force`, the calls fail instead. A condition without a right side always blocks its calls.
#pragma once

#include "router/rules/condition.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace troupe::router {

/// Splits traffic into *lanes* by a tag: callers with a value of the tag use providers with the
/// same value, callers without the tag use providers without it. When there is no provider with the
/// value, providers without the tag take its place, unless the rule has `force`.
///
/// With `attached`, the lane belongs to the request instead of the calling node, as with the tag
/// rules of Dubbo. A call then never uses a provider of another lane, not even as a last resort.
struct tag_rule {
  std::string tag;
  std::string attached{}; ///< The call metadata with the value; empty: the caller's tag.
};

/// Decides by a script in Lua; `lua_script.hpp` says what it can do.
struct script_rule {
  std::string source;
  text_place at{}; ///< The position of the source in its file.
};

/// Decides by a function of the app; see `app_functions.hpp`.
struct app_rule {
  std::string type;       ///< The name under which the function is registered.
  std::string argument{}; ///< Passed to the function.
};

/// Says who may call methods. It does not choose providers; they apply it themselves. A
/// method to which no such rule applies can be called by all.
struct access_rule {
  /// The admitted callers: services, names in login keys and tokens, and `anonymous` for everybody
  /// else. `*` stands for any text. See `authorizer_mark` for elements like `ask:iam.Access`.
  std::vector<std::string> callers{};
  std::vector<std::string> methods{}; ///< Empty: all.
};

inline constexpr auto anonymous_caller = std::string_view{"anonymous"};

struct routing_rule {
  std::string name;
  std::string service = "*"; ///< To which it applies; `*` stands for any text.
  /// Restricts the rule to the provider on this node; empty: all providers.
  std::string instance{};
  std::int32_t priority = 0;
  bool enabled = true;
  bool force = false; ///< Fail the calls rather than use providers that the rule removes.
  std::variant<condition, tag_rule, script_rule, app_rule, access_rule> what{};
  text_place at{}; ///< The position of the rule in its file.

  /// With a condition: this share of its calls uses the providers of the right side, and the other
  /// calls avoid them. The shares of all rules that apply to a call add up.
  std::optional<std::uint32_t> percent{};
};

/// The enabled rules for `service`, in order of application: by priority, then as in `all`.
[[nodiscard]] std::vector<routing_rule>
rules_for(const std::string& service, std::vector<routing_rule> all);

/// Removes the access rules from `all`, and returns them.
[[nodiscard]] std::vector<routing_rule> take_access_rules(std::vector<routing_rule>& all);

/// The error for a call that `rules` forbid; none if they admit it.
/// @param caller The service, person or program that calls; empty: unknown.
/// @pre All rules are access rules for this service.
[[nodiscard]] error check_access(
  const std::vector<routing_rule>& rules, std::string_view method,
  std::string_view caller);

/// Whether an older release, without networks, ranges and attachments, would refuse or misread `x`.
[[nodiscard]] bool needs_second_syntax(const routing_rule& x);

/// Whether calls to which `x` applies always fail, or those of its share.
[[nodiscard]] bool blocks(const routing_rule& x);

/// Whether `x` keeps `provider` for the calls of `caller` to which it applies.
/// @pre `x` has a condition or a tag.
[[nodiscard]] bool keeps(
  const routing_rule& x, const call_side& provider, const call_side& caller,
  const attached_texts* attached = nullptr);

/// The prefix that names an *authorizer*: a service that decides who may call others. In
/// `access_rule::callers`, `ask:iam.Access` stands for all whom the service `iam.Access` admits.
inline constexpr auto authorizer_mark = std::string_view{"ask:"};

/// The method that a provider calls on an authorizer.
inline constexpr auto authorize_method = std::string_view{"Authorize"};

/// The services that may admit callers of `method` whom `check_access` refuses.
/// @pre All rules are access rules.
[[nodiscard]] std::vector<std::string>
authorizers_of(const std::vector<routing_rule>& rules, std::string_view method);

/// Whether `method` is one that troupe adds to services, such as `troupe.keys`.
///
/// A rule for all methods is meant for those in the .proto file. So the access rules that name a
/// built-in method, without a pattern, replace all others for it.
[[nodiscard]] inline bool is_built_in(std::string_view method) {
  return method.starts_with("troupe.");
}

/// Whether `method` is built in, and one of `rules` names it.
/// @pre All rules are access rules.
[[nodiscard]] bool
has_own_rule(const std::vector<routing_rule>& rules, std::string_view method);

} // namespace troupe::router
