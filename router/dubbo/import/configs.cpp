#include "actors/base/address.hpp"
#include "actors/base/config_value.hpp"
#include "actors/base/text.hpp"
#include "registry/provider_controls.hpp"
#include "router/dubbo/import/draft.hpp"
#include "router/rules/call_settings.hpp"
#include "router/rules/rule_names.hpp"

#include <algorithm>
#include <array>

#include <fmt/format.h>

namespace troupe::dubbo {

namespace {

using renaming = std::pair<std::string_view, std::string_view>;

constexpr auto setting_names = std::to_array<renaming>(
  {{"timeout", "deadline"},
   {"retries", "retries"},
   {"loadbalance", "balancer"},
   {"cluster", "cluster"},
   {"forks", "forks"},
   {"actives", "caller_calls_max"},
   {"executes", "provider_calls_max"},
   {"hash.arguments", "hash_field"}});

constexpr auto balancer_names = std::to_array<renaming>(
  {{"roundrobin", "round_robin"},
   {"leastactive", "least_active"},
   {"consistenthash", "consistent_hash"},
   {"shortestresponse", "shortest_response"},
   {"adaptive", "p2c"}});

constexpr auto targets_max = std::size_t{100};

/// To whom an element of `configs` applies.
struct config_target {
  std::set<std::string> services{};
  std::set<std::string> providers{}; ///< Empty: all.
  int rank = 0;
};

/// Reads a list of the old form and the same restriction in `match`. Empty: no restriction.
std::vector<const yaml_value*>
restriction_of(const yaml_value& list, const yaml_value& match, draft& out) {
  auto result = std::vector<const yaml_value*>{};
  const auto add_test = [&](const yaml_value& test) {
    out.expect_keys(test, {"exact", "wildcard"});
    for (const auto& x : test.items)
      result.push_back(&x);
  };
  if (match["oneof"].is_null())
    add_test(match);
  else
    out.expect_keys(match, {"oneof"});
  std::ranges::for_each(out.list_of(match["oneof"]), add_test);
  auto listed = std::vector<const yaml_value*>{};
  for (const auto& x : out.list_of(list))
    listed.push_back(&x);
  for (auto* each : {&result, &listed})
    if (std::ranges::any_of(*each, [](const auto* x) {
          return x->text == "*" || x->text == "0.0.0.0" || x->text == "0.0.0.0:*";
        }))
      each->clear();
  if (!result.empty() && !listed.empty())
    out.omit(list, fmt::format("settings with both '{}' and 'match'", list.key));
  return result.empty() ? listed : result;
}

std::set<std::string>
services_of(const yaml_value& x, const document_head& head, draft& out) {
  auto result = std::set<std::string>{};
  for (const auto* each : restriction_of(x["services"], x["match"]["service"], out))
    result.insert(out.service_of(*each));
  if (result.empty())
    result = head.services;
  if (!head.is_of_application && result != head.services)
    out.omit(x, "settings for other services than 'key'");
  if (result.empty())
    out.omit(
      x,
      fmt::format("settings belong to services: add --application {}=SERVICE", head.key));
  for (const auto& each : result)
    if (has_substring(each, "*") || each.starts_with('-'))
      out.omit(x, fmt::format("settings for '{}'; name each service", each));
  return result;
}

config_target target_of(const yaml_value& x, const document_head& head, draft& out) {
  const auto& match = x["match"];
  out.expect_keys(
    match, {"address", "providerAddress", "service", "app", "application", "param"});
  const auto side = out.text_of(x["side"]);
  if (!side.empty() && side != "consumer" && side != "provider")
    out.omit(x["side"], "'side' must be consumer or provider");
  const auto of_consumer = side == "consumer";
  auto addresses = restriction_of(x["addresses"], match["address"], out);
  const auto applications = restriction_of(x["applications"], match["application"], out);
  const auto names_itself
    = head.is_of_application && std::ranges::any_of(applications, [&head](const auto* y) {
        return y->text == head.key;
      });
  if (
    (!applications.empty() && !names_itself)
    || !restriction_of({}, match["app"], out).empty()
    || !out.list_of(match["param"]).empty()
    || (of_consumer && (head.is_of_application || !addresses.empty()))) {
    out.omit(
      x,
      "settings for some consumers, applications or parameters; those of a service apply to all its callers");
    return {};
  }
  if (auto more = restriction_of(x["providerAddresses"], match["providerAddress"], out);
      addresses.empty())
    addresses = std::move(more);
  else if (!more.empty())
    out.omit(x, "settings with two lists of addresses");
  // A consumer's value overrides a provider's, and a service's that of its application.
  auto result = config_target{
    .services = services_of(x, head, out),
    .rank = (of_consumer ? 2 : 0) + (head.is_of_application ? 0 : 1)};
  for (const auto* each : addresses) {
    const auto where = actors::parse_address(out.text_of(*each));
    if (
      where && where->host != "0.0.0.0"
      && where->host.find_first_not_of("0123456789abcdef.:") == std::string::npos)
      result.providers.insert(to_string(*where));
    else
      out.omit(
        *each,
        fmt::format("settings for '{}'; name each provider as IP:PORT", each->text));
  }
  if (
    result.services.size() * std::max<std::size_t>(result.providers.size(), 1)
    > targets_max)
    out.omit(
      x, fmt::format(
           "settings for more than {} services and providers; split them", targets_max));
  return result;
}

void translate_control(const yaml_value& x, const config_target& to, draft& out) {
  const auto before = out.omissions();
  const auto weight
    = read_number(out.text_of(x), registry::provider_controls::weight_max);
  const auto is_weight = x.key == "weight";
  const auto* action = is_weight ? "weight" : out.truth_of(x, false) ? "drain" : "ready";
  if (is_weight && !weight)
    out.omit(
      x, fmt::format(
           "'weight' must be a whole number up to {}",
           registry::provider_controls::weight_max));
  if (to.providers.empty())
    out.omit(x, fmt::format("'{}' needs the addresses of providers", x.key));
  if (out.omissions() != before)
    return;
  for (const auto& service : to.services)
    for (const auto& provider : to.providers) {
      const auto whom = fmt::format("{} {}", provider, service);
      out.add_command(
        x, fmt::format("{} {}", whom, x.key),
        fmt::format(
          "provider {} {}{}", action, whom, is_weight ? fmt::format(" {}", *weight) : ""),
        to.rank);
    }
}

std::string setting_value(const yaml_value& x, std::string_view name, draft& out) {
  auto text = out.text_of(x);
  if (name == "balancer" || name == "cluster") {
    if (text == "adaptive")
      out.note(
        x, "'adaptive' becomes p2c, which does not know the CPU load of providers");
    const auto* found = std::ranges::find(balancer_names, text, &renaming::first);
    return found == balancer_names.end() ? text : std::string{found->second};
  }
  if (name == "hash_field") {
    if (out.hints().fields.contains(text))
      return out.hints().fields.at(text);
    out.omit(
      x,
      "'hash.arguments' needs one argument, and its routable field: add --argument N=FIELD");
  } else if (name == "retries" && text == "-1") {
    return "0";
  } else if (text.empty() || text.find_first_not_of("0123456789") != std::string::npos) {
    out.omit(x, fmt::format("'{}' must be a whole number, not '{}'", x.key, text));
  } else if (name == "deadline") {
    out.note(x, "the deadline is for all attempts together; Dubbo's timeout is for each");
    return text + "ms";
  }
  return text;
}

void translate_setting(const yaml_value& x, const config_target& to, draft& out) {
  const auto* found = std::ranges::find_if(setting_names, [&x](const renaming& y) {
    return x.key == y.first || x.key.ends_with(fmt::format(".{}", y.first));
  });
  if (found == setting_names.end())
    return out.omit(x, fmt::format("troupe has no setting like '{}'", x.key));
  auto method = std::string{};
  if (x.key != found->first) {
    method = x.key.substr(0, x.key.size() - found->first.size() - 1);
    // Dubbo's own parameters, such as connect.timeout, look like those of methods.
    if (
      router::field_mistake(method) || method == "connect" || method == "heartbeat"
      || method == "default")
      return out.omit(x, fmt::format("troupe has no setting like '{}'", x.key));
    method.insert(0, ".");
  }
  if (!to.providers.empty())
    return out.omit(
      x,
      fmt::format("'{}' for single providers; it can be set for their service", x.key));
  const auto before = out.omissions();
  auto assignment
    = fmt::format("{}={}", found->second, setting_value(x, found->second, out));
  std::erase(assignment, ' ');
  if (out.omissions() != before)
    return;
  if (const auto wrong = router::settings_changes{}.set("", assignment))
    return out.omit(x, sentence_of(wrong));
  for (const auto& service : to.services)
    out.add_command(
      x, fmt::format("{}{} {}", service, method, found->second),
      fmt::format("service set {}{} {} --unknown", service, method, assignment), to.rank);
}

void translate_config(const yaml_value& x, const document_head& head, draft& out) {
  const auto before = out.omissions();
  out.expect_keys(
    x, {"type", "enabled", "side", "addresses", "providerAddresses", "applications",
        "services", "match", "parameters"});
  const auto is_general = x["type"].is_null() || out.text_of(x["type"]) == "general";
  const auto enabled = out.truth_of(x["enabled"], true);
  if (!(is_general ? head.enabled : enabled))
    return out.note(x, "these settings are disabled, so they give no commands");
  if (!enabled)
    out.note(
      x["enabled"],
      "the settings apply: Dubbo reads this 'enabled' only beside a 'type'");
  const auto to = target_of(x, head, out);
  if (x["parameters"].what != yaml_value::kind::map || x["parameters"].items.empty())
    out.omit(x, "settings need 'parameters' with names and values");
  if (out.omissions() != before)
    return;
  for (const auto& each : x["parameters"].items)
    if (each.key == "weight" || each.key == "disabled")
      translate_control(each, to, out);
    else
      translate_setting(each, to, out);
}

} // namespace

void translate_configs(const yaml_value& list, const document_head& head, draft& out) {
  for (const auto& x : list.items)
    translate_config(x, head, out);
}

} // namespace troupe::dubbo
