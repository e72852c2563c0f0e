#include "router/rules/caller_routes.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/error.hpp"
#include "router/balance/algorithms.hpp"
#include "router/rules/app_functions.hpp"
#include "router/rules/rule.hpp"

#include <algorithm>
#include <iterator>
#include <limits>
#include <span>

#include <fmt/format.h>

namespace troupe::router {

namespace {

// Applies rules to the providers of a service, one rule after the other, for one kind of calls.
// `rule.hpp` says what the rules mean.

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

bool has_any(const lane_maker::selection& x) { return has_element(x, true); }

lane_maker::selection in_both(lane_maker::selection a, const lane_maker::selection& b) {
  for (auto i = std::size_t{0}; i < a.size(); ++i)
    a[i] = a[i] && b[i];
  return a;
}

lane_maker::selection in_either(lane_maker::selection a, const lane_maker::selection& b) {
  for (auto i = std::size_t{0}; i < a.size(); ++i)
    a[i] = a[i] || b[i];
  return a;
}

lane_maker::lane_maker(
  const std::vector<route_provider>& providers, const call_side& caller,
  const attached_texts* attached, explanation* steps)
    : providers_{providers}, caller_{caller}, attached_{attached}, steps_{steps},
      preferred_(providers.size(), true), allowed_(providers.size(), true) {}

void lane_maker::apply(const routing_rule& rule) {
  const auto* tag = std::get_if<tag_rule>(&rule.what);
  if (tag == nullptr)
    narrow(rule, kept_by(rule, caller_, attached_), rule.force || blocks(rule));
  else if (tag->attached.empty())
    apply_node_tag(rule, *tag);
  else
    apply_attached_tag(rule, *tag);
}

void lane_maker::apply_script(const routing_rule& rule, const expected<selection>& kept) {
  if (!kept)
    tell(rule, "it fails: " + sentence_of(kept.error()));
  narrow(rule, kept ? *kept : selection(providers_.size()), rule.force);
}

void lane_maker::apply_share(const routing_rule& rule, const routing_rule* drawn) {
  auto group = kept_by(rule, caller_, attached_);
  if (steps_ != nullptr)
    tell(
      rule,
      fmt::format(
        "{} % of the calls {}, and this one is {}among them", rule.percent.value_or(0),
        blocks(rule) ? "are blocked" : "go to " + names_of(group),
        drawn == &rule ? "" : "not "));
  if (drawn == &rule) {
    narrow(rule, group, rule.force || blocks(rule));
  } else if (drawn == nullptr) {
    group.flip();
    narrow(rule, group, rule.force);
  }
}

void lane_maker::apply_node_tag(const routing_rule& rule, const tag_rule& tag) {
  if (steps_ != nullptr && !attachment_in(attached_, tag.tag).empty())
    tell(
      rule, fmt::format(
              "compares the tags of nodes; with attached = \"{}\" it follows the request",
              tag.tag));
  auto kept = kept_by(rule, caller_, nullptr);
  if (!rule.force && !has_any(in_both(preferred_, kept))) {
    auto untagged = caller_;
    untagged.tags.erase(tag.tag);
    kept = kept_by(rule, untagged, nullptr);
  }
  narrow(rule, kept, rule.force);
}

// The lane comes before what earlier rules prefer, or a request would leave it for a zone.
void lane_maker::apply_attached_tag(const routing_rule& rule, const tag_rule& tag) {
  if (steps_ != nullptr) {
    const auto value = attachment_in(attached_, tag.attached);
    tell(
      rule, value.empty()
              ? fmt::format(
                "the call has no attachment {}, so it uses providers without the tag {}",
                tag.attached, tag.tag)
              : fmt::format("the call is for providers with {}={}", tag.tag, value));
  }
  const auto own = in_both(kept_by(rule, caller_, attached_), allowed_);
  if (rule.force)
    return narrow(rule, own, true);
  allowed_ = in_either(in_both(kept_by(rule, caller_, nullptr), allowed_), own);
  const auto& best = has_any(own) ? own : allowed_;
  const auto kept = in_both(preferred_, best);
  preferred_ = has_any(kept) ? kept : best;
  // With none left the calls wait, as they do while the only provider restarts.
  tell(rule, "keeps " + names_of(preferred_));
}

void lane_maker::narrow(const routing_rule& rule, const selection& kept, bool is_forced) {
  auto next = in_both(preferred_, kept);
  if (is_forced) {
    allowed_ = in_both(std::move(allowed_), kept);
    is_blocked_ = !has_any(allowed_);
    if (is_blocked_)
      return tell(rule, blocks(rule) ? "blocks the call" : "keeps none");
    if (!has_any(next)) // The rules before it were only preferences.
      next = allowed_;
  }
  if (!has_any(next))
    return tell(rule, "would keep none, and so is ignored");
  preferred_ = std::move(next);
  tell(rule, "keeps " + names_of(preferred_));
}

lane_maker::selection lane_maker::kept_by(
  const routing_rule& rule, const call_side& caller,
  const attached_texts* attached) const {
  auto result = selection(providers_.size());
  for (auto i = std::size_t{0}; i < result.size(); ++i)
    result[i] = keeps(rule, providers_[i].who, caller, attached);
  return result;
}

void lane_maker::tell(const routing_rule& rule, const std::string& what) const {
  if (steps_ != nullptr)
    steps_->add("rule", rule.name + ": " + what);
}

// The first ones are enough for people.
std::string lane_maker::names_of(const selection& x) const {
  constexpr auto names_max = 20;
  auto result = std::string{};
  auto count = 0;
  for (auto i = std::size_t{0}; i < x.size(); ++i)
    if (x[i] && ++count <= names_max)
      result += (result.empty() ? "" : " ") + providers_[i].name;
  if (count > names_max)
    result += " and " + std::to_string(count - names_max) + " more";
  return result.empty() ? "none" : result;
}

// Callers may send any name of a method and any value of a field.
constexpr auto plans_max = std::size_t{1'000};
constexpr auto lanes_max = std::size_t{1'000};

/// How all texts begin, or end, that match a value.
struct value_edge {
  std::string text; // An end is backwards.
  bool is_end = false;
};

value_edge edge_of(const condition_value& x) {
  if (x.what == condition_value::kind::network || x.what == condition_value::kind::range)
    return {};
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

std::string explanation::text() const {
  auto width = std::size_t{0};
  for (const auto& x : steps_)
    width = std::max(width, x.subject.size());
  auto result = std::string{};
  for (const auto& x : steps_)
    result += x.subject + std::string(width - x.subject.size() + 2, ' ') + x.text + '\n';
  return result;
}

caller_routes::route caller_routes::find(
  const std::shared_ptr<const choice_table>& table, const call_info& call,
  explanation* steps, random_source* random) {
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
  if (!plan.shares.empty())
    draw_share(plan, call, random);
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
        if (
          term.key.field == condition_field::request
          || term.key.field == condition_field::attached) {
          auto& names = result.fields;
          const auto known = std::find(names.begin(), names.end(), term.key);
          open.terms.push_back({&term, static_cast<std::size_t>(known - names.begin())});
          if (known == names.end())
            names.push_back(term.key);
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
    if (!open.never && rule.percent)
      result.shares.push_back(result.rules.size());
    if (!open.never || steps)
      result.rules.push_back(std::move(open));
  }
  result.keeps_keys_together = result.how == pick_consistent_hash;
  index_rules(result);
  index_attachments(result);
  return result;
}

void caller_routes::index_attachments(method_plan& plan) const {
  for (const auto& x : plan.rules) {
    if (const auto* tag = std::get_if<tag_rule>(&x.rule->what);
        tag && !tag->attached.empty())
      plan.compared.emplace_back(tag->attached);
    if (const auto* terms = std::get_if<condition>(&x.rule->what); terms && !x.never)
      for (const auto& term : terms->then)
        for (const auto& value : term.values)
          if (value.of_caller.field == condition_field::attached)
            plan.compared.emplace_back(value.of_caller.name);
  }
  if (plan.compared.empty())
    return;
  const auto add = [&known = plan.provider_values](std::string_view value) {
    known.emplace(value, known.size() + 1);
  };
  add({});
  for (const auto& x : table_->providers()) {
    add(x.who.node);
    add(x.who.host);
    for (const auto& tag : x.who.tags)
      add(tag.second);
  }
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

void caller_routes::evaluate(const method_plan& plan, const call_info& call) {
  values_.assign(plan.fields.size(), {});
  attached_ = call.attached;
  for (auto i = std::size_t{0}; i < plan.fields.size(); ++i) {
    const auto& key = plan.fields[i];
    if (key.field == condition_field::attached)
      values_[i] = attachment_in(attached_, key.name);
    else
      for (const auto& x : call.fields)
        if (x.name == key.name)
          values_[i] = x.value;
  }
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
  for (const auto name : plan.compared) {
    const auto* known
      = find_or_null(plan.provider_values, attachment_in(attached_, name));
    applies_.push_back(known == nullptr ? 0 : *known);
  }
}

bool caller_routes::applies(std::size_t rule) const {
  return (applies_[rule / 64] >> rule % 64 & 1) != 0;
}

// Each call has a position from 0 to 99, and the shares lie one after the other on that scale.
// Positions advance by the golden ratio, which spreads them evenly: a hundred calls in a row
// meet a share within two calls, whereas random ones would miss it by six. Calls that must stay
// together get their position from their key.
void caller_routes::draw_share(
  method_plan& plan, const call_info& call, random_source* random) {
  constexpr auto golden_ratio = std::uint64_t{0x9E37'79B9'7F4A'7C15};
  share_ = nullptr;
  const auto is_open = [this](std::size_t rule) { return applies(rule); };
  has_drawn_ = random != nullptr && std::ranges::any_of(plan.shares, is_open);
  applies_.push_back(has_drawn_ ? 1 : 0);
  if (!has_drawn_)
    return;
  auto position = std::uint64_t{0};
  if (call.key && (call.how != nullptr || plan.keeps_keys_together)) {
    position = random_source{*call.key}();
  } else {
    position = plan.position ? *plan.position + golden_ratio : (*random)();
    plan.position = position;
  }
  auto percent = (position >> 32U) * 100 >> 32U;
  for (const auto i : plan.shares) {
    const auto share = applies(i) ? plan.rules[i].rule->percent.value_or(0) : 0;
    if (percent < share) {
      share_ = plan.rules[i].rule;
      applies_.back() = i + 2;
      return;
    }
    percent -= share;
  }
}

// A script that fails keeps none.
void caller_routes::run_scripts(const method_plan& plan, const call_info& call) {
  const auto& providers = table_->providers();
  kept_by_scripts_.clear();
  for (const auto& x : plan.rules) {
    const auto* of_app = std::get_if<app_rule>(&x.rule->what);
    if (of_app == nullptr && !std::holds_alternative<script_rule>(x.rule->what))
      continue;
    auto kept
      = of_app ? run_app_rule(*of_app, call, who_, providers)
        : x.script
          ? x.script->run(call.method, call.fields, who_, providers, attached_)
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

std::string caller_routes::why_not_applied(const open_rule& x) const {
  const auto& term = x.never != nullptr ? *x.never : *first_false(x);
  auto result = "does not apply, since " + to_string(term) + " is false";
  if (!term.needs_second_syntax() || term.key.field == condition_field::method)
    return result;
  const auto open = std::ranges::find(x.terms, &term, &open_term::term);
  const auto actual
    = open != x.terms.end() ? values_[open->field] : value_at(who_, term.key);
  return fmt::format("{} (it is {})", result, actual.empty() ? "absent" : actual);
}

lane caller_routes::make_lane(const method_plan& plan, explanation* steps) const {
  const auto& providers = table_->providers();
  auto maker = lane_maker{providers, who_, attached_, steps};
  for (auto i = std::size_t{0}; i < plan.rules.size() && !providers.empty(); ++i) {
    const auto& rule = *plan.rules[i].rule;
    const auto* script = find_or_null(kept_by_scripts_, &rule);
    if (!applies(i)) {
      if (steps)
        maker.tell(rule, why_not_applied(plan.rules[i]));
    } else if (script != nullptr) {
      maker.apply_script(rule, *script);
    } else if (!rule.percent) {
      maker.apply(rule);
    } else if (has_drawn_) {
      maker.apply_share(rule, share_);
    }
    if (maker.is_blocked())
      return {nullptr, nullptr, &rule};
  }
  return {table_->targets(maker.preferred()), table_->targets(maker.allowed())};
}

} // namespace troupe::router
