#include "router/rules/rule.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "registry/entries.hpp"
#include "router/rules/term_logic.hpp"

#include <algorithm>
#include <iterator>

namespace troupe::router {

namespace {

bool is_listed(const std::vector<std::string>& callers, std::string_view caller) {
  return std::ranges::any_of(callers, [caller](const std::string& x) {
    return !x.starts_with(authorizer_mark) && (x == "*" || means_caller(x, caller));
  });
}

bool names_method(const access_rule& x, std::string_view method) {
  return has_element(x.methods, method);
}

bool applies_to(const access_rule& x, std::string_view method, bool by_name_only) {
  if (by_name_only)
    return names_method(x, method);
  return x.methods.empty() || std::ranges::any_of(x.methods, [method](const auto& glob) {
           return glob_matches(glob, method);
         });
}

/// Whether `own` applies to all methods to which `general` does.
bool replaces(const access_rule& own, const access_rule& general) {
  const auto is_covered = [&own](const std::string& method) {
    return std::ranges::any_of(
      own.methods, [&](const std::string& x) { return glob_covers(x, method); });
  };
  return own.methods.empty()
         || (general.methods.empty() ? is_covered("*") : std::ranges::all_of(general.methods, is_covered));
}

/// Whether `x` is an access rule that names the service without its group or version, and that
/// no rule for this group or version replaces. All versions share their data, so a new one must
/// not be open to everybody.
bool is_inherited(
  const routing_rule& x, const std::string& service,
  const std::vector<routing_rule>& all) {
  const auto* general = std::get_if<access_rule>(&x.what);
  if (general == nullptr)
    return false;
  const auto name = registry::parse_service_name(service);
  if (!name)
    return false;
  const auto& plain = name->interface_name;
  const auto names = [&](const std::string& group, const std::string& version) {
    return glob_matches(
      x.service, to_string(registry::service_name{group, plain, version}));
  };
  return (names("", "") || names(name->group, "") || names("", name->version))
         && std::ranges::none_of(all, [&](const routing_rule& other) {
              const auto* own = std::get_if<access_rule>(&other.what);
              return own != nullptr && glob_matches(other.service, service)
                     && !glob_matches(other.service, plain) && replaces(*own, *general);
            });
}

} // namespace

std::vector<routing_rule>
rules_for(const std::string& service, std::vector<routing_rule> all) {
  std::erase_if(all, [](const routing_rule& x) { return !x.enabled; });
  auto result = std::vector<routing_rule>{};
  std::ranges::copy_if(all, std::back_inserter(result), [&](const routing_rule& x) {
    return glob_matches(x.service, service) || is_inherited(x, service, all);
  });
  std::stable_sort(result.begin(), result.end(), [](const auto& a, const auto& b) {
    return a.priority > b.priority;
  });
  return result;
}

std::vector<routing_rule> take_access_rules(std::vector<routing_rule>& all) {
  const auto chooses
    = [](const routing_rule& x) { return !std::holds_alternative<access_rule>(x.what); };
  const auto first = std::stable_partition(all.begin(), all.end(), chooses);
  auto result = std::vector<routing_rule>(
    std::make_move_iterator(first), std::make_move_iterator(all.end()));
  all.erase(first, all.end());
  return result;
}

bool has_own_rule(const std::vector<routing_rule>& rules, std::string_view method) {
  return is_built_in(method) && std::ranges::any_of(rules, [method](const auto& x) {
           return names_method(std::get<access_rule>(x.what), method);
         });
}

error check_access(
  const std::vector<routing_rule>& rules, std::string_view method,
  std::string_view caller) {
  if (caller.empty())
    caller = anonymous_caller;
  const auto by_name_only = has_own_rule(rules, method);
  const routing_rule* against = nullptr;
  for (const auto& x : rules) {
    const auto& access = std::get<access_rule>(x.what);
    if (!applies_to(access, method, by_name_only))
      continue;
    if (is_listed(access.callers, caller))
      return {};
    against = &x;
  }
  if (against == nullptr)
    return {};
  return fail(
    ec::unauthorized, "the rule '" + against->name + "' does not allow "
                        + std::string{caller} + " to call " + std::string{method});
}

std::vector<std::string>
authorizers_of(const std::vector<routing_rule>& rules, std::string_view method) {
  const auto by_name_only = has_own_rule(rules, method);
  auto result = std::vector<std::string>{};
  for (const auto& x : rules) {
    const auto& access = std::get<access_rule>(x.what);
    if (applies_to(access, method, by_name_only))
      for (const auto& each : access.callers)
        if (
          each.starts_with(authorizer_mark)
          && !has_element(result, each.substr(authorizer_mark.size())))
          result.push_back(each.substr(authorizer_mark.size()));
  }
  return result;
}

bool needs_second_syntax(const routing_rule& x) {
  if (const auto* tag = std::get_if<tag_rule>(&x.what))
    return !tag->attached.empty();
  if (const auto* script = std::get_if<script_rule>(&x.what))
    return has_substring(script->source, "call.attached");
  const auto* terms = std::get_if<condition>(&x.what);
  return terms != nullptr
         && (x.percent || std::ranges::any_of(terms->when, &condition_term::needs_second_syntax)
             || std::ranges::any_of(terms->then, &condition_term::needs_second_syntax));
}

bool blocks(const routing_rule& x) {
  const auto* condition = std::get_if<router::condition>(&x.what);
  return condition != nullptr && condition->then.empty();
}

bool keeps(
  const routing_rule& x, const call_side& provider, const call_side& caller,
  const attached_texts* attached) {
  if (!x.instance.empty() && x.instance != provider.node)
    return true;
  if (const auto* tag = std::get_if<tag_rule>(&x.what)) {
    const auto key = condition_key{condition_field::tag, tag->tag};
    return value_at(provider, key)
           == (tag->attached.empty() ? value_at(caller, key) : attachment_in(attached, tag->attached));
  }
  const auto& then = std::get<condition>(x.what).then;
  return !then.empty() && std::all_of(then.begin(), then.end(), [&](const auto& term) {
    return term.holds(value_at(provider, term.key), caller, attached);
  });
}

} // namespace troupe::router
