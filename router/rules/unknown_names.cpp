#include "router/rules/unknown_names.hpp"

#include "actors/base/nearest.hpp"
#include "actors/base/text.hpp"
#include "router/rules/authorizer.hpp"
#include "router/rules/glob.hpp"

#include <algorithm>
#include <set>
#include <string_view>

#include <fmt/format.h>

namespace troupe::router {

namespace {

using name_set = std::set<std::string>;

bool matches_one(const std::string& pattern, const name_set& names) {
  return std::ranges::any_of(
    names, [&](const std::string& x) { return glob_matches(pattern, x); });
}

/// Whether `pattern` matches a name only if the letter case is ignored.
bool differs_in_case(const std::string& pattern, const name_set& names) {
  return !matches_one(pattern, names)
         && std::ranges::any_of(names, [&](const std::string& x) {
              return glob_matches(lower_case(pattern), lower_case(x));
            });
}

std::string suggestion(const std::string& wrong, const name_set& names) {
  const auto same = std::ranges::find(
    names, lower_case(wrong), [](const std::string& x) { return lower_case(x); });
  const auto guess
    = same != names.end()
        ? *same
        : nearest(wrong, std::vector<std::string>{names.begin(), names.end()});
  return guess.empty() ? "" : fmt::format("; did you mean '{}'?", guess);
}

/// The warnings about one rule.
class name_finder {
public:
  name_finder(
    const routing_rule& rule, const std::vector<known_provider_names>& known,
    std::vector<std::string>& warnings)
      : rule_{rule}, warnings_{warnings} {
    for (const auto& x : known) {
      services_.insert(x.service);
      if (rules_for(x.service, {rule}).empty())
        continue;
      nodes_.insert(x.node);
      places_.insert(x.node);
      places_.insert(x.other_names.begin(), x.other_names.end());
      for (const auto& tag : x.tags) {
        tags_.insert(tag);
        tags_.insert(tag.substr(0, tag.find('=')));
      }
      methods_.insert(x.methods.begin(), x.methods.end());
      fields_.insert(x.fields.begin(), x.fields.end());
    }
  }

  void run() {
    look_at_attachments();
    if (nodes_.empty()) { // Then all other names are unknown, too.
      if (rule_.service != "*")
        expect(rule_.service, services_, "no node provides the service");
      return;
    }
    if (!rule_.instance.empty())
      expect(rule_.instance, nodes_, "its service has no provider on the node");
    if (const auto* access = std::get_if<access_rule>(&rule_.what))
      look_at(*access);
    if (const auto* terms = std::get_if<condition>(&rule_.what)) {
      for (const auto& term : terms->when)
        look_at(term);
      for (const auto& term : terms->then)
        look_at_providers(term);
    }
  }

private:
  void look_at_attachments() {
    auto names = name_set{};
    if (const auto* tag = std::get_if<tag_rule>(&rule_.what))
      names.insert(tag->attached);
    if (const auto* terms = std::get_if<condition>(&rule_.what)) {
      for (const auto& term : terms->when)
        if (term.key.field == condition_field::attached)
          names.insert(term.key.name);
      for (const auto& term : terms->then)
        for (const auto& value : term.values)
          if (value.of_caller.field == condition_field::attached)
            names.insert(value.of_caller.name);
    }
    for (const auto& name : names)
      if (name != lower_case(name))
        warn(fmt::format(
          "calls over HTTP never have the attachment '{}'; they have '{}'", name,
          lower_case(name)));
  }

  void look_at(const access_rule& x) {
    for (const auto& method : x.methods)
      expect_method(method);
    for (const auto& caller : x.callers)
      if (caller.starts_with(authorizer_mark))
        expect(
          caller.substr(authorizer_mark.size()), services_,
          "no node provides the service");
      else if (caller != anonymous_caller && lower_case(caller) == anonymous_caller)
        warn(fmt::format("'{}' is a name; did you mean '{}'?", caller, anonymous_caller));
      else if (has_substring(caller, ".") && !suggestion(caller, services_).empty())
        expect(caller, services_, "no node provides the caller"); // Else it may be a key.
  }

  void look_at(const condition_term& x) {
    if (x.key.field == condition_field::request)
      expect(x.key.name, fields_, "its service has no routable field");
    for (const auto& value : x.values)
      if (x.key.field == condition_field::method)
        expect_method(value.text);
      else if (x.key.field == condition_field::service)
        expect(value.text, services_, "no node provides the caller");
  }

  void look_at_providers(const condition_term& x) {
    using kind = condition_value::kind;
    const auto is_tag = x.key.field == condition_field::tag;
    if (is_tag && differs_in_case(x.key.name, tags_))
      return expect(x.key.name, tags_, "no provider has the tag");
    for (const auto& value : x.values) {
      if (value.what != kind::literal && value.what != kind::glob)
        continue;
      // It is usual to exclude a node that is down, and to name a tag before it is deployed.
      const auto tag = x.key.name + '=' + value.text;
      if (is_tag && differs_in_case(tag, tags_))
        expect(tag, tags_, "no provider has the tag");
      else if (
        x.key.field == condition_field::node
        && (!x.negated || differs_in_case(value.text, places_)))
        expect(value.text, places_, "its service has no provider on the node");
    }
  }

  void expect_method(const std::string& name) {
    if (!name.starts_with("troupe.")) // The methods that troupe adds.
      expect(name, methods_, "its service has no method");
  }

  void
  expect(const std::string& name, const name_set& among, std::string_view otherwise) {
    if (!matches_one(name, among))
      warn(fmt::format("{} '{}'{}", otherwise, name, suggestion(name, among)));
  }

  void warn(const std::string& what) {
    warnings_.push_back(fmt::format(
      "{}:{}: warning: rule '{}': {}", rule_.at.line, rule_.at.column, rule_.name, what));
  }

  const routing_rule& rule_;
  std::vector<std::string>& warnings_;
  name_set services_;
  // Of the services to which the rule applies.
  name_set nodes_;
  name_set places_; // Nodes and servers.
  name_set tags_;   // NAME and NAME=VALUE
  name_set methods_;
  name_set fields_;
};

} // namespace

std::vector<std::string> unknown_names(
  const std::vector<routing_rule>& rules,
  const std::vector<known_provider_names>& known) {
  auto result = std::vector<std::string>{};
  for (const auto& x : rules)
    if (x.enabled)
      name_finder{x, known, result}.run();
  return result;
}

} // namespace troupe::router
