#include "router/dubbo/import/draft.hpp"

#include "actors/base/config_value.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/nearest.hpp"
#include "actors/base/text.hpp"
#include "registry/entries.hpp"
#include "router/rules/rule_check.hpp"
#include "router/rules/rule_file.hpp"
#include "router/rules/rule_names.hpp"
#include "router/rules/term_logic.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace troupe::dubbo {

namespace {

constexpr auto remark_bytes_max = std::size_t{400};

std::string name_of(const yaml_value& x) {
  return x.key.empty() ? "this element" : "'" + x.key + "'";
}

std::set<std::string> patterns_of(const document_head& x) {
  return x.services.empty() ? std::set<std::string>{"*"} : x.services;
}

std::string why_refused(const router::rule_finding& x) {
  // Dubbo's files have no priorities, so that remedy is of no use.
  const auto remedy = x.why.find(". Give the more special one");
  return fmt::format(
    "the rule is {}: {}{}", to_string(x.fault), x.why.substr(0, remedy),
    remedy == std::string::npos
      ? ""
      : ". To fall back from a to b, write '=> KEY=a,b' and then '=> KEY=a'");
}

} // namespace

void draft::omit(const yaml_value& at, const std::string& why) {
  ++omissions_;
  remarks_.emplace(place{path_, at.line}, true, why.substr(0, remark_bytes_max));
}

void draft::note(const yaml_value& at, const std::string& what) {
  remarks_.emplace(place{path_, at.line}, false, what.substr(0, remark_bytes_max));
}

void draft::expect_keys(
  const yaml_value& x, std::initializer_list<std::string_view> known) {
  if (!x.is_null() && x.what != yaml_value::kind::map)
    return omit(
      x, fmt::format("{} must have keys: {}", name_of(x), fmt::join(known, ", ")));
  for (const auto& item : x.items)
    if (!has_element(known, item.key)) {
      const auto guess
        = nearest(item.key, std::vector<std::string>(known.begin(), known.end()));
      omit(
        item, fmt::format(
                "the rule with the unknown key '{}'{}", item.key,
                guess.empty() ? "" : "; did you mean '" + guess + "'?"));
    }
}

std::string draft::text_of(const yaml_value& x) {
  if (!x.is_null() && x.what != yaml_value::kind::text)
    omit(x, name_of(x) + " must be a string");
  auto result = x.text;
  std::ranges::replace_if(
    result, [](char y) { return y == '\n' || y == '\r' || y == '\t'; }, ' ');
  return std::string{trimmed(result)};
}

bool draft::truth_of(const yaml_value& x, bool otherwise) {
  if (x.is_null())
    return otherwise;
  const auto text = lower_case(text_of(x));
  const auto result = text == "true" || text == "yes" || text == "on";
  if (!result && text != "false" && text != "no" && text != "off")
    omit(x, name_of(x) + " must be true or false");
  return result;
}

std::span<const yaml_value> draft::list_of(const yaml_value& x) {
  if (x.is_null() || x.what == yaml_value::kind::list)
    return x.items;
  omit(x, name_of(x) + " must be a list");
  return {};
}

std::string draft::service_of(const yaml_value& x) {
  auto result = text_of(x);
  if (const auto parts = split(result, ':'); parts.size() == 3)
    result = to_string(registry::service_name{parts[2], parts[0], parts[1]});
  if (result.ends_with(":0.0.0")) // Dubbo's text for no version.
    result.erase(result.rfind(':'));
  if (const auto wrong = router::service_mistake(result))
    omit(x, *wrong);
  return result;
}

void draft::add_rule(
  const yaml_value& at, const document_head& head, const std::string& body, bool force) {
  for (const auto& service : patterns_of(head)) {
    if (is_full())
      return;
    const auto name = fmt::format("{} {}", head.key, rules_.size() + 1);
    auto text = fmt::format(
      "# {}:{}\n[[rule]]\nname = {}\nservice = {}\npriority = {}\n{}{}{}\n", path_,
      at.line, in_quotes(name), in_quotes(service), static_cast<int>(head.rank),
      force ? "force = true\n" : "", head.enabled ? "" : "enabled = false\n", body);
    const auto parsed = router::parse_rule_file(text, "");
    if (!parsed) {
      const auto why = sentence_of(parsed.error());
      return omit(at, why.substr(why.find(' ') + 1)); // Without the place in the TOML.
    }
    rules_.push_back(parsed->front());
    texts_[name] = {{path_, at.line}, std::move(text)};
  }
}

void draft::add_command(
  const yaml_value& at, const std::string& setting, const std::string& command,
  int rank) {
  if (is_full())
    return;
  auto other = placed_text{{path_, at.line}, command, rank};
  auto& best = commands_.try_emplace(setting, other).first->second;
  if (rank >= best.rank)
    std::swap(best, other);
  if (other.text != best.text)
    remarks_.emplace(
      other.at, false,
      fmt::format("{}:{} overrides this value", best.at.first, best.at.second));
}

bool draft::has_shares(const document_head& head, const std::string& when) const {
  const auto calls = router::parse_condition(when + " =>");
  return calls && head.enabled
         && std::ranges::any_of(
           rules_, [&](const router::routing_rule& x) {
             return x.percent && x.enabled
                    && std::ranges::any_of(
                      patterns_of(head),
                      [&x](const auto& y) { return router::globs_overlap(x.service, y); })
                    && !router::exclusive(
                      std::get<router::condition>(x.what).when, calls->when);
           });
}

translation draft::finish() {
  auto refused = std::set<place>{};
  for (const auto& x : router::check_rules(rules_)) // `rules set` would refuse them.
    if (const auto& at = texts_.at(x.rule).at; refused.insert(at).second)
      remarks_.emplace(at, true, why_refused(x));
  // One condition may have become several rules, and some of them alone mean something else.
  std::erase_if(
    texts_, [&refused](const auto& x) { return refused.contains(x.second.at); });
  auto result = translation{.rule_count = texts_.size()};
  for (const auto& x : rules_)
    if (const auto* found = find_or_null(texts_, x.name))
      result.rules += (result.rules.empty() ? "" : "\n") + found->text;
  for (const auto& [setting, x] : commands_)
    result.commands.push_back(x.text);
  // `provider` fails for a server that is not running, and the first error ends a script.
  std::stable_partition(
    result.commands.begin(), result.commands.end(),
    [](const auto& x) { return x.starts_with("service"); });
  for (const auto& [at, is_omitted, text] : remarks_) {
    result.omitted_count += is_omitted ? 1 : 0;
    result.remarks.push_back(fmt::format(
      "{}:{}: {}: {}", at.first, at.second, is_omitted ? "not translated" : "note",
      printable(text)));
  }
  return result;
}

std::string in_quotes(std::string_view text) {
  auto result = std::string{'"'};
  for (const auto x : text)
    result.append(x == '"' || x == '\\' ? "\\" : "").push_back(x);
  return result + '"';
}

} // namespace troupe::dubbo
