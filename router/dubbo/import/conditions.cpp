#include "actors/base/config_value.hpp"
#include "actors/base/text.hpp"
#include "router/dubbo/import/draft.hpp"
#include "router/dubbo/import/sanitize.hpp"
#include "router/rules/rule_names.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

namespace troupe::dubbo {

namespace {

// Translates one side of a condition of Dubbo.

/// Triple clients send the name of their application in this field.
constexpr auto consumer_application_key
  = std::string_view{"attached.tri-consumer-appname"};

enum class condition_side { consumer, provider };

constexpr auto values_max = std::size_t{200}; // `check_rules` compares all pairs.

bool is_always_in_dubbo(const std::string& key) {
  return key == "method" || key == "host" || key == consumer_application_key
         || key.starts_with("request.");
}

class term_translator {
public:
  term_translator(condition_side side, const yaml_value& at, draft& out)
      : side_{side}, at_{at}, out_{out} {}

  void add(std::string_view term) {
    const auto sign = term.find('=');
    if (sign == 0 || sign == std::string_view::npos)
      return out_.omit(
        at_, fmt::format("'{}' is not KEY=VALUE or KEY!=VALUE", trimmed(term)));
    const auto negated = term[sign - 1] == '!';
    const auto key = key_of(word_of(term.substr(0, negated ? sign - 1 : sign)), side_);
    if (negated && key == consumer_application_key)
      out_.note(
        at_,
        "the rule also applies to callers that do not send the name of an application, such as services of troupe");
    auto& to = by_key_[key];
    for (const auto& x : split(term.substr(sign + 1), ','))
      (negated ? to.excluded : to.wanted).push_back(value_of(word_of(x)));
  }

  [[nodiscard]] std::string text() const {
    auto result = std::vector<std::string>{};
    for (const auto& [key, x] : by_key_) {
      if (!x.wanted.empty())
        result.push_back(fmt::format("{}={}", key, fmt::join(x.wanted, ",")));
      else if (!is_always_in_dubbo(key))
        result.push_back(key + "=*"); // In Dubbo 3, what is absent fails `!=`, too.
      if (!x.excluded.empty())
        result.push_back(fmt::format("{}!={}", key, fmt::join(x.excluded, ",")));
    }
    return fmt::format("{}", fmt::join(result, " & "));
  }

private:
  struct values {
    std::vector<std::string> wanted;
    std::vector<std::string> excluded;
  };

  std::string word_of(std::string_view text) {
    auto result = std::string{trimmed(text)};
    if (const auto wrong = router::punctuation_mistake(result))
      out_.omit(at_, *wrong);
    else if (result.empty())
      out_.omit(at_, "a key or a value is missing");
    else if (result.find_first_of(" !=,\"") != std::string::npos)
      out_.omit(
        at_,
        fmt::format("'{}' must be one word without quotes; '&' joins terms", result));
    return result;
  }

  std::string key_of(std::string key, condition_side side) {
    if (key.starts_with("consumer.") || key.starts_with("provider."))
      key.erase(0, key.find('.') + 1);
    if (key == "interface" || key == "path" || key == "group" || key == "version") {
      if (side == condition_side::consumer || key == "interface" || key == "path")
        out_.omit(
          at_,
          fmt::format(
            "'{}' is a part of the service's name; write the rule for the key GROUP/SERVICE:VERSION",
            key));
      else
        out_.note(
          at_, fmt::format(
                 "calls never leave their {0}, so the rule compares the tag '{0}'", key));
      return "tag." + key;
    }
    return side == condition_side::consumer ? consumer_key(key) : provider_key(key);
  }

  std::string provider_key(const std::string& key) {
    if (key == "method" || !becomes_tag(key) || has_substring(key, "["))
      out_.omit(at_, fmt::format("providers cannot be chosen by '{}'", key));
    if (key == "address" || key == "port" || key == "protocol")
      out_.note(
        at_,
        fmt::format(
          "providers that do not come from Dubbo's registry need the tag '{}'", key));
    return key == "host" ? key : "tag." + key;
  }

  std::string consumer_key(const std::string& key) {
    if (key == "method" || key == "methods")
      return "method";
    if (key == "application")
      return std::string{consumer_application_key};
    if (key == "host" || key == "register.ip") {
      out_.note(
        at_,
        fmt::format(
          "the consumer's '{}' becomes the host of the calling node, which for a client is the node that it uses",
          key));
      return "host";
    }
    if (key == "dubbo.tag")
      return "attached.dubbo.tag";
    if (const auto open = key.find('['); open != std::string::npos)
      return indexed_key(key, key.substr(open + 1, key.size() - open - 2));
    if (key == "address" || key == "port" || key == "protocol")
      out_.omit(at_, fmt::format("callers have no '{}'", key));
    else
      out_.note(
        at_,
        fmt::format(
          "the consumer's '{}' becomes a tag of the calling node, which for a client is the node that it uses; without that tag, the term never holds",
          key));
    return "tag." + key;
  }

  std::string indexed_key(const std::string& key, const std::string& index) {
    if (key == "attachments[" + index + "]")
      return "attached." + lower_case(index); // As HTTP/2 sends it.
    if (key != "arguments[" + index + "]")
      out_.omit(
        at_, fmt::format("'{}' is neither arguments[N] nor attachments[NAME]", key));
    else if (out_.hints().fields.contains(index))
      return "request." + out_.hints().fields.at(index);
    else
      out_.omit(
        at_,
        fmt::format(
          "{} needs the name of a routable field: add --argument {}=FIELD", key, index));
    return key;
  }

  std::string value_of(const std::string& x) {
    if (x.starts_with('$') && side_ == condition_side::provider)
      return '$' + key_of(x.substr(1), condition_side::consumer);
    if (std::ranges::count(x, '*') > 1)
      out_.omit(
        at_,
        fmt::format("Dubbo takes only the last '*' of '{}' as a wildcard; write one", x));
    if (has_substring(x, "/") && router::read_network(x))
      out_.omit(
        at_, fmt::format(
               "'{}' matches no address in Dubbo, but would be a network in troupe", x));
    return has_substring(x, "$") && !has_substring(x, "*") ? in_quotes(x) : x;
  }

  condition_side side_;
  const yaml_value& at_;
  draft& out_;
  std::map<std::string, values> by_key_; // Dubbo joins the values of a repeated key.
};

/// Returns the terms in troupe's form. They are valid only if it has not called `out.omit`.
std::string translate_terms(
  std::string_view text, condition_side side, const yaml_value& at, draft& out) {
  text = trimmed(text);
  if (text.empty() || text == (side == condition_side::consumer ? "true" : "false"))
    return {};
  const auto terms = split(text, '&');
  auto result = term_translator{side, at, out};
  if (terms.size() + split(text, ',').size() - 1 > values_max)
    out.omit(at, fmt::format("a side of a condition has at most {} values", values_max));
  else
    for (const auto& x : terms)
      result.add(x);
  return result.text();
}

struct destination {
  std::string terms;
  std::uint64_t weight = 0;
};

std::string condition_line(const std::string& when, const std::string& then) {
  return "condition = " + in_quotes(trimmed(when + " => " + then));
}

std::string calls_of(
  std::string_view text, const yaml_value& at, const document_head& head, draft& out) {
  auto result = translate_terms(text, condition_side::consumer, at, out);
  if (head.rank == router_rank::consumer_application)
    result += fmt::format(
      "{}{}={}", result.empty() ? "" : " & ", consumer_application_key,
      in_quotes(head.key));
  return result;
}

void translate_line(const yaml_value& x, const document_head& head, draft& out) {
  const auto before = out.omissions();
  auto text = out.text_of(x);
  if (text.empty())
    return out.omit(x, "the condition is empty");
  if (!has_substring(text, "=>") && has_substring(text, "->"))
    return out.omit(x, "the arrow of a condition is '=>'");
  if (!has_substring(text, "=>"))
    text.insert(0, "=>");
  const auto arrow = text.find("=>");
  const auto when = calls_of(text.substr(0, arrow), x, head, out);
  const auto then
    = translate_terms(text.substr(arrow + 2), condition_side::provider, x, out);
  if (out.omissions() == before)
    out.add_rule(x, head, condition_line(when, then), head.force);
}

std::vector<destination> destinations_of(const yaml_value& list, draft& out) {
  auto result = std::vector<destination>{};
  for (const auto& x : out.list_of(list)) {
    out.expect_keys(x, {"match", "weight"});
    const auto terms
      = translate_terms(out.text_of(x["match"]), condition_side::provider, x, out);
    const auto weight
      = read_number(x["weight"].is_null() ? "100" : out.text_of(x["weight"]), INT32_MAX);
    if (weight)
      result.push_back({terms.empty() ? "node=*" : terms, *weight});
    else
      out.omit(x["weight"], "'weight' must be a whole number");
  }
  return result;
}

/// One term for the providers of all destinations, or an empty text if there is none.
std::string union_of(const std::vector<destination>& all) {
  const auto key = all.front().terms.substr(0, all.front().terms.find('=') + 1);
  auto result = std::string{};
  for (const auto& x : all) {
    if (!x.terms.starts_with(key) || x.terms.find_first_of("&!") != std::string::npos)
      return {};
    result += result.empty() ? x.terms : ',' + x.terms.substr(key.size());
  }
  return result;
}

void add_shares(
  const yaml_value& at, const document_head& head, const std::string& when,
  std::vector<destination> all, draft& out) {
  // They must not get the share of a destination without providers either.
  std::erase_if(all, [](const destination& x) { return x.weight == 0; });
  if (all.size() == 1)
    return out.add_rule(at, head, condition_line(when, all.front().terms), head.force);
  auto total = std::uint64_t{0};
  for (const auto& x : all)
    total += x.weight;
  if (total == 0)
    return out.omit(at, "all weights are 0");
  if (out.has_shares(head, when))
    return out.omit(
      at,
      "an earlier condition with weights may apply to the same calls, and the shares of both would add up");
  // With this rule, the share of a destination without providers goes to the other destinations.
  const auto any = union_of(all);
  if (any.empty())
    out.note(
      at,
      fmt::format(
        "the calls for a destination without providers {}; Dubbo gives them to the other destinations",
        head.force ? "fail" : "use any provider"));
  else
    out.add_rule(at, head, condition_line(when, any), head.force);
  if (!any.empty() && all.size() > 2)
    out.note(
      at,
      "the share of a destination without providers goes to all other providers alike; Dubbo keeps the ratio of the weights");
  auto sum = std::uint64_t{0};
  auto given = std::uint64_t{0};
  for (const auto& x : all) {
    sum += x.weight;
    const auto percent = (sum * 100 + total / 2) / total - given;
    given += percent;
    if (percent * total != x.weight * 100)
      out.note(
        at,
        fmt::format("the weight {} of {} is rounded to {} %", x.weight, total, percent));
    out.add_rule(
      at, head, fmt::format("{}\npercent = {}", condition_line(when, x.terms), percent),
      head.force && any.empty());
  }
}

/// The form of v3.1.
void translate_from_to(const yaml_value& x, const document_head& head, draft& out) {
  const auto before = out.omissions();
  out.expect_keys(x, {"from", "to"});
  out.expect_keys(x["from"], {"match"});
  const auto& match = x["from"]["match"];
  const auto when = calls_of(out.text_of(match), match, head, out);
  const auto all = destinations_of(x["to"], out);
  if (out.omissions() != before)
    return;
  if (x["to"].is_null())
    out.note(x, "the condition has no 'to', so it blocks its calls");
  if (all.size() > 1)
    add_shares(x, head, when, all, out);
  else
    out.add_rule(
      x, head, condition_line(when, all.empty() ? "" : all.front().terms), head.force);
}

} // namespace

void translate_conditions(const yaml_value& list, const document_head& head, draft& out) {
  if (head.rank == router_rank::consumer_application)
    out.note(
      list,
      fmt::format(
        "the rules apply to calls from '{0}'; if it is the provider, add --application {0}=SERVICE",
        head.key));
  for (const auto& x : list.items)
    if (x.what == yaml_value::kind::map)
      translate_from_to(x, head, out);
    else
      translate_line(x, head, out);
}

} // namespace troupe::dubbo
