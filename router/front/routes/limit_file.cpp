
#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/front/routes/table_file.hpp"
#include "router/http/characters.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include <fmt/format.h>

namespace troupe::router::front {

namespace {

bool is_limit_name(const std::string& text) {
  const auto fits
    = [](char x) { return is_alnum(x) || x == '-' || x == '_' || x == '.'; };
  return !text.empty() && text.size() <= 64 && std::ranges::all_of(text, fits);
}

std::optional<request_key> read_limit_key(const toml_entry& x) {
  auto text = x.text();
  if (text == "all")
    return std::nullopt;
  if (text.starts_with("field "))
    text.replace(0, text.find(' '), "header");
  auto result = request_key{};
  if (read_value(text, result))
    x.reject(fmt::format(
      "'{}' is no key of a limit; use all, address, host, url, cookie NAME, field NAME, "
      "argument NAME or a template",
      x.text()));
  const auto is_possible
    = result.which == request_key::part::argument
        ? is_target(result.name) && result.name.find_first_of("&=") == std::string::npos
        : is_token(result.name);
  if (!result.name.empty() && !is_possible)
    x.reject(fmt::format("no request can have the name '{}'", result.name));
  return result;
}

/// "5/min" lets five requests pass at once, as people expect. If "100/s" did so with 100, the
/// first second would have twice the rate.
std::uint32_t default_burst(const limit_rate& x) {
  return std::min(x.count, std::max<std::uint32_t>(10, x.count / 5));
}

key_template read_key_template(const toml_entry& x) {
  auto result = key_template{x.text()};
  if (!result.text.unknown_name().empty())
    x.reject(
      fmt::format("the key has the unknown name '{}'", result.text.unknown_name()));
  return result;
}

void read_limit_rate(const toml_entry& x, limit_rule& result) {
  const auto rate = x.need("rate");
  if (!rate.is_text())
    rate.reject(R"(write a rate with its time and in quotes, such as "100/s")");
  if (const auto wrong = read_value(rate.text(), result.rate))
    rate.reject(sentence_of(wrong));
  result.burst = default_burst(result.rate);
  if (const auto burst = x.find("burst")) {
    // Times of more than a year could overflow.
    const auto most = std::min<std::int64_t>(
      limit_rate::count_max, std::chrono::days{365} / result.rate.interval());
    result.burst = static_cast<std::uint32_t>(burst->whole_number(1, most));
  }
  if (const auto after = x.find("delay_after"))
    result.delay_after = static_cast<std::uint32_t>(after->whole_number(1, result.burst));
}

void read_what_counts(const toml_entry& x, limit_rule& result) {
  static const auto braces = *text_pattern::compile(R"(\{[\w.?-]+\})");
  if (const auto key = x.find("key"); key && braces.matches(key->text()))
    result.composed_key = read_key_template(*key);
  else if (key)
    result.key = read_limit_key(*key);
  if (const auto empty = x.find("count_empty"))
    result.counts_empty = empty->truth();
  if (const auto denied = x.find("count_denied"))
    result.counts_denied = denied->truth();
}

limit_rule read_limit_rule(const toml_entry& x) {
  if (!is_limit_name(x.key()))
    x.reject_key("the name of a limit has 1 to 64 letters, digits, '-', '_' and '.'");
  if (!x.is_table())
    x.reject(R"(write a limit as a table [limits.NAME], with a rate such as "100/s")");
  x.allow_only(
    {"key", "rate", "burst", "delay_after", "active_max", "status", "count_empty",
     "count_denied", "scope", "keys_max"});
  auto result = limit_rule{};
  read_what_counts(x, result);
  result.has_rate
    = !x.has("active_max") || x.has("rate") || x.has("burst") || x.has("delay_after");
  if (result.has_rate)
    read_limit_rate(x, result);
  if (const auto status = x.find("status"))
    result.status = static_cast<unsigned>(status->whole_number(400, 599));
  if (const auto scope = x.find("scope")) {
    result.is_per_node = scope->text() == "node";
    if (!result.is_per_node && scope->text() != "cluster")
      scope->reject(R"(scope is "cluster" or "node")");
  }
  if (const auto keys = x.find("keys_max"))
    result.keys_max = static_cast<std::uint32_t>(keys->whole_number(100, 10'000'000));
  if (const auto most = x.find("active_max")) {
    result.active_max = static_cast<std::uint32_t>(most->whole_number(1, 10'000'000));
    if (!result.is_per_node && (result.has_rate || !x.has("scope")))
      most->reject(
        R"(each node counts its own active requests; add scope = "node", or )"
        R"(divide the number with scope = "cluster" in a limit without a rate)");
  }
  return result;
}

limit_rule rule_of_short_form(const client_limits_config& x) {
  constexpr auto most = limit_rate::count_max;
  return {
    .rate = {std::clamp(x.rate_max, 1U, most)},
    .burst = std::min(x.burst_max, most) + 1,
    .is_per_node = true,
    .has_rate = x.rate_max > 0,
    .active_max = x.active_max,
    .counts_denied = true,
    .is_short_form = true};
}

} // namespace

void read_limit_rules(const toml_entry& all, rules& to) {
  if (!all.is_table())
    all.reject("write each limit as a table [limits.NAME]");
  for (const auto& x : all.entries())
    to.limits[x.key()] = read_limit_rule(x);
}

void read_named_limits(const toml_entry& x, route& to) {
  to.named_limits.clear();
  for (const auto& item : items_of(x)) {
    if (!item.is_text())
      item.reject("limits is the name of a table [limits.NAME], or a list of such names");
    if (has_element(to.named_limits, item.text()))
      item.reject(fmt::format("the limit '{}' is in the list twice", item.text()));
    to.named_limits.push_back(item.text());
  }
}

void check_named_limits(front::route& route, const toml_entry& x, front::rules& rules) {
  for (const auto& name : route.named_limits)
    if (!is_limit_name(name) || !rules.limits.contains(name))
      x.find("limits").value_or(x).reject(
        fmt::format("there is no limit '{0}'; add a table [limits.{0}]", name));
  if (!route.limits.any())
    return;
  // New rules find the counts under the same name. No table can have one with blanks.
  const auto name = fmt::format(
    "{} {} {} {}", route.limits_name, route.limits.rate_max, route.limits.burst_max,
    route.limits.active_max);
  rules.limits.emplace(name, rule_of_short_form(route.limits));
  route.named_limits.insert(route.named_limits.begin(), name);
}

} // namespace troupe::router::front
