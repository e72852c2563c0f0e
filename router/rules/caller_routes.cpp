#include "router/rules/caller_routes.hpp"

#include "actors/base/assert.hpp"
#include "router/rules/app_rule.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <limits>
#include <optional>
#include <span>
#include <utility>

namespace troupe::router {

namespace {

// Callers may send any name of a method and any value of a field.
constexpr auto plans_max = std::size_t{1'000};
constexpr auto lanes_max = std::size_t{1'000};

void tell(explanation* steps, const routing_rule& rule, const std::string& what) {
  if (steps)
    steps->add("rule", rule.name + ": " + what);
}

std::string not_applied(const condition_term& because) {
  return "does not apply, since " + to_string(because) + " is false";
}

// The names of the kept providers. The first ones are enough for people.
std::string
names_of(const std::vector<bool>& kept, const std::vector<route_provider>& from) {
  constexpr auto shown_max = 20;
  auto result = std::string{};
  auto count = 0;
  for (auto i = std::size_t{0}; i < kept.size(); ++i)
    if (kept[i] && ++count <= shown_max)
      result += (result.empty() ? "" : " ") + from[i].name;
  if (count > shown_max)
    result += " and " + std::to_string(count - shown_max) + " more";
  return result.empty() ? "none" : result;
}

bool any(const std::vector<bool>& x) {
  return std::find(x.begin(), x.end(), true) != x.end();
}

std::vector<bool> both(std::vector<bool> a, const std::vector<bool>& b) {
  for (auto i = std::size_t{0}; i < a.size(); ++i)
    a[i] = a[i] && b[i];
  return a;
}

// The providers in `from` that the rule keeps. May be none.
std::vector<bool> filtered(
  const routing_rule& rule, std::vector<bool> from,
  const std::vector<route_provider>& providers, const call_side& caller) {
  const auto keep_those = [&](const call_side& as) {
    auto result = from;
    for (auto i = std::size_t{0}; i < from.size(); ++i)
      result[i] = from[i] && keeps(rule, providers[i].who, as);
    return result;
  };
  auto result = keep_those(caller);
  if (const auto* tag = std::get_if<tag_rule>(&rule.what);
      tag && !rule.force && !any(result)) {
    auto untagged = caller;
    untagged.tags.erase(tag->tag);
    result = keep_those(untagged);
  }
  return result;
}

/// How all texts begin, or end, that match a value.
struct value_edge {
  std::string text; // An end is backwards.
  bool is_end = false;
};

value_edge edge_of(const condition_value& x) {
  if (x.what != condition_value::kind::glob)
    return {x.text};
  const auto begin = x.text.substr(0, x.text.find('*'));
  const auto end = x.text.substr(x.text.rfind('*') + 1);
  return end.size() > begin.size() ? value_edge{{end.rbegin(), end.rend()}, true}
                                   : value_edge{begin};
}

/// The length of the shortest edge: a long one fits few texts. -1: the term demands no value.
template <class Term>
std::ptrdiff_t selectivity_of(const Term& x) {
  if (x.term->negated)
    return -1;
  auto result = std::numeric_limits<std::ptrdiff_t>::max();
  for (const auto& value : x.term->values)
    result = std::min(result, std::ssize(edge_of(value).text));
  return result;
}

} // namespace

caller_routes::route caller_routes::find(
  const std::shared_ptr<const choice_table>& table, const call_facts& call,
  explanation* steps) {
  if (table_ != table || steps || plans_.size() >= plans_max) {
    latest_ = nullptr;
    plans_.clear();
    kept_by_scripts_.clear(); // It points to rules of the former table.
    table_ = table;
  }
  auto& plan = plan_for(call.method, steps);
  if (plan.is_fixed() && !plan.lanes.empty())
    return {plan.how, &plan.lanes.begin()->second};
  evaluate(plan, call);
  auto where = plan.lanes.find(applies_);
  if (where == plan.lanes.end()) {
    if (plan.lanes.size() >= lanes_max)
      plan.lanes.clear();
    where = plan.lanes.emplace(applies_, make_lane(plan, steps)).first;
  }
  return {plan.how, &where->second};
}

caller_routes::method_plan&
caller_routes::plan_for(std::string_view method, explanation* steps) {
  if (latest_ != nullptr && latest_->first == method)
    return latest_->second;
  auto found = plans_.find(method);
  if (found == plans_.end())
    found = plans_.emplace(std::string{method}, make_plan(method, steps)).first;
  latest_ = &*found;
  return found->second;
}

// -- once for each method

caller_routes::method_plan
caller_routes::make_plan(std::string_view method, explanation* steps) const {
  auto result = method_plan{};
  result.how = *find_balancer(table_->settings_of(method).balancer);
  for (const auto& rule : table_->rules()) {
    auto open = open_rule{&rule, {}, nullptr, nullptr};
    if (const auto* condition = std::get_if<router::condition>(&rule.what))
      for (const auto& term : condition->when) {
        if (term.key.field == condition_field::request) {
          auto& names = result.fields;
          const auto known = std::find(names.begin(), names.end(), term.key.name);
          open.terms.push_back({&term, static_cast<std::size_t>(known - names.begin())});
          if (known == names.end())
            names.push_back(term.key.name);
        } else if (!term.holds(
                     term.key.field == condition_field::method ? method
                                                               : value_at(who_, term.key),
                     who_)) {
          open.never = &term;
          break;
        }
      }
    if (std::holds_alternative<app_rule>(rule.what))
      result.has_scripts = true;
    if (const auto* script = std::get_if<script_rule>(&rule.what)) {
      result.has_scripts = true;
      if (auto loaded = lua_script::load(*script, table_->scripts()))
        open.script = std::move(*loaded);
    }
    if (!open.never || steps)
      result.rules.push_back(std::move(open));
  }
  index_rules(result);
  return result;
}

// A term with `=` is false unless a value begins, or ends, like one of its own. So it is enough
// to find the rule by one such term. A rule that has only terms with `!=` applies unless it is
// found.
void caller_routes::index_rules(method_plan& plan) {
  auto begins = std::vector<prefix_index::prefixes>(plan.fields.size());
  auto ends = begins;
  plan.usual.assign((plan.rules.size() + 63) / 64, 0);
  for (auto i = std::size_t{0}; i < plan.rules.size(); ++i) {
    const auto& [rule, terms, never, script] = plan.rules[i];
    if (never)
      continue;
    auto indexed = std::span{terms};
    const auto best = std::ranges::max_element(terms, {}, selectivity_of<open_term>);
    if (best != terms.end() && !best->term->negated)
      indexed = {best, 1};
    else
      plan.usual[i / 64] |= std::uint64_t{1} << i % 64;
    for (const auto& x : indexed)
      for (const auto& value : x.term->values) {
        const auto edge = edge_of(value);
        (edge.is_end ? ends : begins)[x.field][edge.text].push_back(i);
      }
  }
  for (auto i = std::size_t{0}; i < plan.fields.size(); ++i)
    plan.indexes.push_back({prefix_index{begins[i]}, prefix_index{ends[i]}});
}

// -- for each call

const condition_term* caller_routes::first_false(const open_rule& x) const {
  for (const auto& each : x.terms)
    if (!each.term->holds(values_[each.field], who_))
      return each.term;
  return nullptr;
}

void caller_routes::try_rule(const method_plan& plan, std::size_t i) {
  const auto bit = std::uint64_t{1} << i % 64;
  if (first_false(plan.rules[i]))
    applies_[i / 64] &= ~bit;
  else
    applies_[i / 64] |= bit;
}

void caller_routes::evaluate(const method_plan& plan, const call_facts& call) {
  values_.assign(plan.fields.size(), {});
  for (auto i = std::size_t{0}; i < plan.fields.size(); ++i)
    for (const auto& x : call.fields)
      if (x.name == plan.fields[i])
        values_[i] = x.value;
  applies_ = plan.usual;
  const auto found = [&](std::size_t rule) { try_rule(plan, rule); };
  for (auto i = std::size_t{0}; i < values_.size(); ++i) {
    plan.indexes[i].begins.find(values_[i], found);
    if (plan.indexes[i].ends.empty())
      continue;
    backwards_.assign(values_[i].rbegin(), values_[i].rend());
    plan.indexes[i].ends.find(backwards_, found);
  }
  if (plan.has_scripts)
    run_scripts(plan, call);
}

// A script that fails keeps none.
void caller_routes::run_scripts(const method_plan& plan, const call_facts& call) {
  const auto& providers = table_->providers();
  kept_by_scripts_.clear();
  for (const auto& x : plan.rules) {
    const auto* of_app = std::get_if<app_rule>(&x.rule->what);
    if (of_app == nullptr && !std::holds_alternative<script_rule>(x.rule->what))
      continue;
    auto kept
      = of_app ? run_app_rule(*of_app, call, who_, providers)
        : x.script
          ? x.script->run(call.method, call.fields, who_, providers)
          : expected<std::vector<bool>>{fail(ec::invalid_argument, "it is not Lua")};
    for (auto i = std::size_t{0}; i < providers.size(); ++i) {
      if (i % 64 == 0)
        applies_.push_back(0);
      applies_.back() |= std::uint64_t{kept && (*kept)[i]} << i % 64;
    }
    kept_by_scripts_.emplace(x.rule, std::move(kept));
  }
}

// -- once for each combination of rules

lane caller_routes::make_lane(const method_plan& plan, explanation* steps) const {
  const auto& providers = table_->providers();
  auto allowed = std::vector<bool>(providers.size(), true);
  auto preferred = allowed;
  for (auto i = std::size_t{0}; i < plan.rules.size() && !providers.empty(); ++i) {
    const auto& rule = *plan.rules[i].rule;
    if ((applies_[i / 64] >> i % 64 & 1) == 0) {
      if (steps) {
        const auto* never = plan.rules[i].never;
        tell(steps, rule, not_applied(never ? *never : *first_false(plan.rules[i])));
      }
      continue;
    }
    const auto script = kept_by_scripts_.find(&rule);
    const auto filter = [&](const std::vector<bool>& from) {
      if (script == kept_by_scripts_.end())
        return filtered(rule, from, providers, who_);
      return script->second ? both(from, *script->second)
                            : std::vector<bool>(from.size());
    };
    if (script != kept_by_scripts_.end() && !script->second)
      tell(steps, rule, "it fails: " + sentence_of(script->second.error()));
    auto kept = filter(preferred);
    if (rule.force || blocks(rule)) {
      allowed = filter(allowed);
      if (!any(allowed)) {
        tell(steps, rule, blocks(rule) ? "blocks the call" : "keeps none");
        return {nullptr, nullptr, &rule};
      }
      if (!any(kept)) // The rules before it were only preferences.
        kept = allowed;
    }
    if (any(kept)) {
      preferred = std::move(kept);
      tell(steps, rule, "keeps " + names_of(preferred, providers));
    } else {
      tell(steps, rule, "would keep none, and so is ignored");
    }
  }
  return {table_->targets(preferred), table_->targets(allowed)};
}

} // namespace troupe::router
