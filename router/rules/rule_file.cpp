#include "router/rules/rule_file.hpp"

#include "actors/toml/reader.hpp"
#include "router/rules/lua_script.hpp"
#include "router/rules/rule_check.hpp"
#include "router/rules/rule_names.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace troupe::router {

namespace {

using router::routing_rule;
using router::rule_syntax;

const auto rule_keys = std::vector<std::string>{
  "name",   "service", "instance", "priority", "force",   "enabled",  "condition", "tag",
  "script", "type",    "argument", "callers",  "methods", "attached", "percent"};

std::string at_place(const std::string& path, text_place at) {
  return path + ':' + std::to_string(at.line) + ':' + std::to_string(at.column) + ": ";
}

text_place place_of(toml_place x) { return {x.line, x.column}; }

void take_text(const toml_entry& rule, std::string_view key, std::string& result) {
  if (const auto x = rule.find(key))
    result = x->text();
}

access_rule read_access(const toml_entry& rule) {
  auto result = access_rule{};
  const auto callers = rule.need("callers");
  result.callers = callers.texts();
  for (const auto& each : result.callers)
    if (each == authorizer_mark || each.find_first_of(" ,") != each.npos)
      callers.reject(
        "'" + each + "' names no caller; write a service, the name of a key, "
        + "user@issuer or ask:SERVICE, with * for any text");
  if (const auto methods = rule.find("methods"))
    result.methods = methods->texts();
  return result;
}

script_rule read_script(const toml_entry& x) {
  auto result = script_rule{};
  result.source = x.text();
  result.at = place_of(x.content_place());
  if (const auto loaded = lua_script::load(result, {}); !loaded)
    x.reject_content(loaded.error());
  return result;
}

void read_decision(const toml_entry& x, routing_rule& result, rule_syntax syntax) {
  if (const auto tag = x.find("tag"); tag && !tag->text().empty()) {
    auto rule = tag_rule{tag->text()};
    take_text(x, "attached", rule.attached);
    result.what = std::move(rule);
  }
  if (const auto percent = x.find("percent"))
    result.percent = static_cast<std::uint32_t>(percent->whole_number(0, 100));
  if (x.has("type")) {
    auto rule = app_rule{};
    take_text(x, "type", rule.type);
    take_text(x, "argument", rule.argument);
    result.what = std::move(rule);
  }
  if (const auto script = x.find("script"))
    result.what = read_script(*script);
  if (x.has("callers"))
    result.what = read_access(x);
  if (const auto condition = x.find("condition")) {
    const auto text = condition->text();
    auto parsed = parse_condition(text, place_of(condition->content_place()), syntax);
    if (!parsed)
      condition->reject_content(parsed.error());
    result.what = std::move(*parsed);
  }
}

void check_combination(const toml_entry& x) {
  if (
    x.has("condition") + x.has("tag") + x.has("script") + x.has("type") + x.has("callers")
    != 1)
    x.reject("the rule needs one of condition, tag, script, type and callers");
  for (const auto* name : {"instance", "priority", "force"})
    x.check(
      name, !x.has("callers") || !x.has(name),
      "has no effect on a rule with callers; remove it");
  if (x.has("methods") && !x.has("callers"))
    x.reject("methods belongs to callers; a condition says method=...");
  if (x.has("argument") && !x.has("type"))
    x.reject("argument belongs to type, which names a function of the app");
  x.check(
    "attached", !x.has("attached") || x.has("tag"),
    "belongs to tag; a condition says attached.NAME=...");
  x.check(
    "percent", !x.has("percent") || (x.has("condition") && !x.has("instance")),
    "belongs to a condition, in a rule without instance");
}

name_mistake caller_mistake(const std::string& x) {
  if (x.starts_with(authorizer_mark)) {
    const auto service = x.substr(authorizer_mark.size());
    auto found = service_mistake(service);
    return found ? found : word_mistake(service, "the service to ask");
  }
  if (x.empty())
    return "a caller is empty; for clients without a name, write anonymous";
  // Only the users of an issuer can have such signs in their names.
  if (x.find_first_of("@*") == x.npos && x.find_first_of(";|\"") != x.npos)
    return "'" + x + "' cannot be a caller; write each name by itself";
  return punctuation_mistake(x);
}

void check_names(const toml_entry& rule) {
  const auto refuse = [](const toml_entry& at, const name_mistake& found) {
    if (found)
      at.reject(*found);
  };
  if (const auto x = rule.find("service"))
    refuse(*x, service_mistake(x->text()));
  if (const auto x = rule.find("instance"); x && !x->text().empty())
    refuse(*x, word_mistake(x->text(), "a node"));
  if (const auto x = rule.find("tag"))
    refuse(*x, word_mistake(x->text(), "a tag"));
  if (const auto x = rule.find("attached"))
    refuse(*x, word_mistake(x->text(), "an attachment"));
  if (const auto x = rule.find("methods"))
    for (const auto& each : x->texts())
      refuse(*x, method_mistake(each));
  if (const auto x = rule.find("callers"))
    for (const auto& each : x->texts())
      refuse(*x, caller_mistake(each));
}

routing_rule read_rule(const toml_entry& x, rule_syntax syntax) {
  x.allow_only(rule_keys);
  auto result = routing_rule{};
  result.at = place_of(x.place());
  take_text(x, "name", result.name);
  take_text(x, "service", result.service);
  take_text(x, "instance", result.instance);
  if (const auto force = x.find("force"))
    result.force = force->truth();
  if (const auto enabled = x.find("enabled"))
    result.enabled = enabled->truth();
  if (const auto priority = x.find("priority")) {
    const auto number = priority->whole_number();
    x.check("priority", std::in_range<std::int32_t>(number), "is too large");
    result.priority = static_cast<std::int32_t>(number);
  }
  if (result.name.empty())
    x.reject("the rule needs a name: name = \"...\"");
  check_combination(x);
  read_decision(x, result, syntax);
  if (syntax == rule_syntax::checked)
    check_names(x);
  return result;
}

bool is_empty_list(const toml_entry& root) {
  auto json = root.json();
  std::erase(json, ' ');
  return json == R"({"rule":[]})";
}

std::vector<routing_rule> read_routing_rules(const toml_entry& root, rule_syntax syntax) {
  auto result = std::vector<routing_rule>{};
  if (is_empty_list(root))
    return result;
  for (const auto& x :
       root.only_tables("rule", "only rules can be here; each begins with [[rule]]")) {
    auto rule = read_rule(x, syntax);
    if (std::ranges::find(result, rule.name, &routing_rule::name) != result.end())
      x.reject("there is another rule '" + rule.name + "'; names are unique");
    result.push_back(std::move(rule));
  }
  return result;
}

} // namespace

expected<std::vector<routing_rule>>
parse_rule_file(std::string_view text, const std::string& path, rule_syntax syntax) {
  auto result = std::vector<routing_rule>{};
  const auto report
    = toml_report{.path = path, .code = ec::invalid_argument, .with_column = true};
  const auto read
    = [&](const toml_entry& root) { result = read_routing_rules(root, syntax); };
  if (auto failure = read_toml(text, report, read))
    return failure;
  return result;
}

bool says_no_rules(std::string_view text) {
  auto result = false;
  const auto read = [&](const toml_entry& root) { result = is_empty_list(root); };
  return !read_toml(text, {}, read) && result;
}

std::string
rule_findings(const std::vector<routing_rule>& rules, const std::string& path) {
  auto result = std::string{};
  auto choosing = rules;
  static_cast<void>(take_access_rules(choosing));
  for (const auto& x : router::check_rules(choosing))
    result += at_place(path, x.at) + "rule '" + x.rule + "' is "
              + std::string{to_string(x.fault)} + ": " + x.why + '\n';
  return result;
}

} // namespace troupe::router
