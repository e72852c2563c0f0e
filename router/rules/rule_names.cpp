#include "router/rules/rule_names.hpp"

#include "actors/base/nearest.hpp"
#include "actors/base/text.hpp"
#include "registry/entries.hpp"
#include "router/rules/term_logic.hpp"

#include <algorithm>
#include <cstdint>
#include <set>

#include <fmt/format.h>

namespace troupe::router {

namespace {

/// @pre `bytes` is one character in UTF-8.
std::uint32_t code_point_of(std::string_view bytes) {
  const auto first = static_cast<unsigned char>(bytes.front());
  std::uint32_t result = bytes.size() == 1 ? first : first & (0x7FU >> bytes.size());
  for (const auto x : bytes.substr(1))
    result = result << 6U | (static_cast<unsigned char>(x) & 0x3FU);
  return result;
}

bool is_foreign_sign(std::uint32_t x) {
  const auto between
    = [x](std::uint32_t low, std::uint32_t high) { return x >= low && x <= high; };
  return x < ' ' || between(0x7F, 0xA0) || x == 0xAB || x == 0xAD || x == 0xB4
         || x == 0xBB || x == 0x60C                // The Arabic comma.
         || between(0x2000, 0x206F) || x == 0x2212 // Blanks, dashes and quotes.
         || between(0x3000, 0x3002) || between(0x3008, 0x301F) // Those of Chinese.
         || between(0xFE50, 0xFE6F) || x == 0xFEFF
         || between(0xFF01, 0xFF65); // The wide forms of ASCII.
}

/// @param signs Those that are allowed beside letters and digits.
name_mistake
spelling_mistake(std::string_view text, std::string_view what, std::string_view signs) {
  if (auto found = punctuation_mistake(text))
    return found;
  const auto* const wrong = std::ranges::find_if(text, [signs](char x) {
    return !is_alnum(x) && signs.find(x) == std::string_view::npos;
  });
  if (!text.empty() && wrong == text.end())
    return std::nullopt;
  const auto why = text.empty() ? std::string{"it is empty"}
                   : text.find_first_of(",;|") != std::string_view::npos
                     ? std::string{"it is a list; write each name by itself"}
                   : *wrong == ' '
                     ? std::string{"it has a blank; remove it"}
                     : fmt::format("use letters of ASCII, digits and {}", signs);
  return fmt::format("'{}' cannot be {}: {}", text, what, why);
}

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

name_mistake punctuation_mistake(std::string_view text) {
  for (auto rest = text; !rest.empty();) {
    const auto size = utf8_size(rest);
    if (size == 0)
      return "a name is not UTF-8";
    if (const auto x = code_point_of(rest.substr(0, size)); is_foreign_sign(x))
      return fmt::format(
        "'{}' has the character U+{:04X}; remove it, or write the sign of ASCII, such as "
        "the comma ',' or the quote '\"'",
        text, x);
    rest.remove_prefix(size);
  }
  for (const auto quote : {'\'', '`'})
    if (text.starts_with(quote) || text.ends_with(quote))
      return fmt::format(
        "the quotes of {} would be a part of the text; remove them", text);
  return std::nullopt;
}

name_mistake service_mistake(std::string_view text) {
  if (auto found = spelling_mistake(text, "a service", "._-+/:*"))
    return found;
  const auto parsed = registry::parse_service_name(std::string{text});
  if (
    !parsed || to_string(*parsed) != text || parsed->interface_name.starts_with('.')
    || parsed->interface_name.ends_with('.'))
    return fmt::format(
      "'{}' cannot be a service: write shop.Cart, or group/shop.Cart:version", text);
  return std::nullopt;
}

name_mistake method_mistake(std::string_view text) {
  return spelling_mistake(text, "a method", "._-*");
}

name_mistake field_mistake(std::string_view text) {
  return spelling_mistake(text, "a field of a request", "_");
}

name_mistake node_mistake(std::string_view text) {
  return spelling_mistake(text, "a node", "._-*:[]");
}

name_mistake host_mistake(std::string_view text) {
  return spelling_mistake(text, "a host", "._-*:%");
}

name_mistake word_mistake(std::string_view text, std::string_view what) {
  if (auto found = punctuation_mistake(text))
    return found;
  if (text.empty() || text.find_first_of(" ,;|=*<>\"") != std::string_view::npos)
    return fmt::format(
      "'{}' cannot be {}: write one name, without blanks and without , ; | = * < >", text,
      what);
  return std::nullopt;
}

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
