#include "actors/base/config_value.hpp"
#include "actors/base/text.hpp"
#include "router/dubbo/import/terms.hpp"
#include "router/dubbo/import/translators.hpp"

#include <cstdint>

#include <fmt/format.h>

namespace troupe::dubbo {

namespace {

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
