#include "router/rules/rule_check.hpp"

#include "actors/base/text.hpp"
#include "router/rules/term_logic.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <tuple>
#include <utility>

#include <fmt/format.h>

namespace troupe::router {

namespace {

using terms = std::vector<condition_term>;

const terms& when_of(const routing_rule& x) {
  static const auto always = terms{};
  const auto* found = std::get_if<condition>(&x.what);
  return found ? found->when : always;
}

const terms& then_of(const routing_rule& x) { return std::get<condition>(x.what).then; }

bool is_condition(const routing_rule& x) {
  return std::holds_alternative<condition>(x.what) && !blocks(x);
}

std::string quote(const routing_rule& x) {
  return "'" + x.name + "' (priority " + std::to_string(x.priority) + ")";
}

std::string text_of(const std::pair<condition_term, condition_term>& x) {
  return to_string(x.first) + " and " + to_string(x.second) + " exclude each other";
}

// Whether `a` applies to all calls to which `b` applies, and decides about the same providers.
bool applies_wherever(const routing_rule& a, const routing_rule& b) {
  return glob_covers(a.service, b.service)
         && (a.instance.empty() || a.instance == b.instance)
         && implies(when_of(b), when_of(a));
}

// Whether `earlier` has removed all providers that `later` would remove.
bool has_done_all(const routing_rule& earlier, const routing_rule& later) {
  if (later.force && !earlier.force)
    return false;
  const auto* tag = std::get_if<tag_rule>(&earlier.what);
  const auto* other = std::get_if<tag_rule>(&later.what);
  if (tag && other)
    return tag->tag == other->tag && tag->attached == other->attached;
  // If `earlier` has been ignored, `later` decides, unless it keeps the same providers.
  return is_condition(earlier) && is_condition(later)
         && implies(then_of(earlier), then_of(later))
         && (earlier.force || implies(then_of(later), then_of(earlier)));
}

using finding = std::optional<std::pair<rule_fault, std::string>>;

finding fault_alone(const routing_rule& x) {
  if (const auto found = exclusive(when_of(x), when_of(x)))
    return std::pair{
      rule_fault::unreachable,
      "it applies to no call: " + text_of(*found) + ". Join values of one key with ','"};
  if (is_condition(x))
    if (const auto found = exclusive(then_of(x), then_of(x)))
      return std::pair{
        rule_fault::always_empty, "it keeps no provider: " + text_of(*found)
                                    + ". To block calls, leave the right side empty"};
  return std::nullopt;
}

finding fault_after(const routing_rule& earlier, const routing_rule& x) {
  if (earlier.percent || !applies_wherever(earlier, x))
    return std::nullopt;
  if (blocks(earlier))
    return std::pair{
      rule_fault::unreachable,
      quote(earlier)
        + " blocks all of its calls. Remove one of them, or give "
          "this one a larger priority"};
  if (has_done_all(earlier, x))
    return std::pair{
      rule_fault::shadowed,
      quote(earlier)
        + " has already removed all that it would remove. Remove one "
          "of them"};
  if (is_condition(earlier) && is_condition(x) && (earlier.force || !x.force))
    if (const auto found = exclusive(then_of(earlier), then_of(x)))
      return std::pair{
        rule_fault::contradictory,
        quote(earlier) + " keeps other providers for all of its calls: " + text_of(*found)
          + ". Give the more special one a larger priority"};
  return std::nullopt;
}

// A forced rule overrules preferences before it.
finding fault_before(const routing_rule& later, const routing_rule& x) {
  if (
    !later.force || later.percent || !is_condition(later) || !is_condition(x)
    || !applies_wherever(later, x))
    return std::nullopt;
  if (const auto found = exclusive(then_of(x), then_of(later)))
    return std::pair{
      rule_fault::contradictory,
      quote(later)
        + " is forced and keeps other providers for all of its "
          "calls: "
        + text_of(*found) + ". Remove one of them"};
  return std::nullopt;
}

finding
fault_of_share(std::span<const routing_rule* const> before, const routing_rule& x) {
  auto taken = std::uint32_t{0};
  for (const auto* earlier : before)
    if (x.percent && earlier->percent && applies_wherever(*earlier, x))
      taken += *earlier->percent;
  if (taken + x.percent.value_or(0) <= 100)
    return std::nullopt;
  return std::pair{
    rule_fault::contradictory,
    fmt::format(
      "the rules before it take {} % of its calls. Shares add up, to at most 100 %",
      taken)};
}

/// Finds the rules that may apply wherever another one does, without comparing all pairs. A rule
/// that names a service, or demands one of some plain values, can do so only for rules that name
/// these too.
class wider_rules {
public:
  explicit wider_rules(const std::vector<const routing_rule*>& all) {
    auto counts = std::map<std::string_view, std::size_t>{};
    for (const auto* x : all)
      for (const auto& term : when_of(*x))
        if (is_plain(term))
          ++counts[term.values.front().text];
    for (std::size_t i = 0; i < all.size(); ++i) {
      const auto service = !has_substring(all[i]->service, "*") ? all[i]->service : "";
      const condition_term* rarest = nullptr;
      for (const auto& term : when_of(*all[i]))
        if (is_plain(term)
            && (rarest == nullptr || counts[term.values.front().text] < counts[rarest->values.front().text]))
          rarest = &term;
      if (rarest == nullptr)
        places_[{service, ""}].push_back(i);
      else
        for (const auto& value : rarest->values)
          places_[{service, value.text}].push_back(i);
    }
  }

  [[nodiscard]] std::set<std::size_t> of(const routing_rule& x) const {
    auto result = std::set<std::size_t>{};
    const auto add = [&](const std::string& value) {
      for (const auto& service : {x.service, std::string{}})
        if (const auto found = places_.find({service, value}); found != places_.end())
          result.insert(found->second.begin(), found->second.end());
    };
    add("");
    for (const auto& term : when_of(x))
      if (is_plain(term))
        add(term.values.front().text);
    return result;
  }

private:
  static bool is_plain(const condition_term& x) {
    return !x.negated && !x.values.empty()
           && std::ranges::all_of(x.values, [](const auto& y) {
                return y.what == condition_value::kind::literal;
              });
  }

  // By service and value. Empty: any.
  std::map<std::pair<std::string, std::string>, std::vector<std::size_t>> places_;
};

} // namespace

std::string_view to_string(rule_fault x) {
  switch (x) {
    case rule_fault::unreachable:
      return "unreachable";
    case rule_fault::shadowed:
      return "shadowed";
    case rule_fault::contradictory:
      return "contradictory";
    case rule_fault::always_empty:
      return "always empty";
  }
  return "?";
}

std::vector<rule_finding> check_rules(const std::vector<routing_rule>& all) {
  auto order = std::vector<const routing_rule*>{};
  for (const auto& x : all)
    if (x.enabled)
      order.push_back(&x);
  std::stable_sort(order.begin(), order.end(), [](const auto* a, const auto* b) {
    return a->priority > b->priority;
  });
  auto result = std::vector<rule_finding>{};
  const auto wider = wider_rules{order};
  for (std::size_t i = 0; i < order.size(); ++i) {
    const auto& x = *order[i];
    auto before = std::vector<const routing_rule*>{};
    auto behind = before;
    for (const auto other : wider.of(x))
      if (other != i)
        (other < i ? before : behind).push_back(order[other]);
    auto found = fault_alone(x);
    if (!found)
      found = fault_of_share(before, x);
    for (auto earlier = before.begin(); !found && earlier != before.end(); ++earlier)
      found = fault_after(**earlier, x);
    for (auto later = behind.begin(); !found && later != behind.end(); ++later)
      found = fault_before(**later, x);
    if (found)
      result.push_back({found->first, x.name, x.at, std::move(found->second)});
  }
  std::sort(result.begin(), result.end(), [](const auto& a, const auto& b) {
    return std::tie(a.at, a.rule) < std::tie(b.at, b.rule);
  });
  return result;
}

} // namespace troupe::router
