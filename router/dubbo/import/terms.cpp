#include "router/dubbo/import/terms.hpp"

#include "actors/base/config_value.hpp"
#include "actors/base/text.hpp"
#include "router/dubbo/import/parameters.hpp"
#include "router/rules/rule_names.hpp"

#include <algorithm>
#include <map>
#include <vector>

#include <fmt/format.h>

namespace troupe::dubbo {

namespace {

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

} // namespace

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

} // namespace troupe::dubbo
