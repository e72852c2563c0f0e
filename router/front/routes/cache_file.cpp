
#include "router/front/routes/table_file.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::router::front {

namespace {

const std::vector<config_key>& keys_of_cache() {
  using namespace std::chrono_literals;
  constexpr auto key = config_section<cache_rule>{"cache"};
  constexpr auto year = 24h * 365;
  static const auto result = std::vector{
    key("for", &cache_rule::fresh_for, {0ms, year}, "How long a response is fresh."),
    key(
      "stale", &cache_rule::stale, {0ms, year},
      "How long after that it is sent while a new one is fetched."),
    key(
      "stale_if_error", &cache_rule::stale_if_error, {0ms, year},
      "How long after that it is sent while the servers fail."),
    key(
      "wait_max", &cache_rule::wait_max, {10ms, 1h},
      "How long a fetch may take before one more request goes to the servers."),
    key("page_max", &cache_rule::page_max, {kib(1), gib(1)}, "The largest body to keep."),
    key(
      "strict_purges", &cache_rule::strict_purges,
      "A node that may have missed a purge sends no stored page."),
    key(
      "with_cookies", &cache_rule::with_cookies,
      "Requests with cookies use the cache, too.")};
  return result;
}

std::vector<std::uint32_t> read_cached_statuses(const toml_entry& x) {
  auto result = std::vector<std::uint32_t>{};
  if (x.is_text()) {
    if (x.text() != "any")
      x.reject("statuses is a list such as [200, 404], or \"any\"");
    for (auto status = 200U; status < 500; ++status)
      result.push_back(status);
    return result;
  }
  for (const auto& item : items_of(x)) {
    result.push_back(static_cast<std::uint32_t>(item.whole_number(200, 499)));
    if (result.back() == 206 || result.back() == 304)
      item.reject("the cache stores only whole responses, so neither 206 nor 304");
  }
  return result;
}

std::vector<route_template> read_cache_tags(const toml_entry& x) {
  auto result = std::vector<route_template>{};
  for (const auto& item : items_of(x)) {
    const auto& tag = result.emplace_back(item.text());
    if (tag.empty() || tag.source().find_first_of(" ,\t\r\n") != std::string::npos)
      item.reject("a tag is one word, such as \"item-{argument.id}\"");
    if (!tag.unknown_name().empty())
      item.reject("the tag has the unknown name {" + tag.unknown_name() + "}");
  }
  return result;
}

} // namespace

void read_cache(const toml_entry& x, route& to) {
  if (x.is_text() || x.is_list())
    x.reject("cache is true, false, or a table such as {for = \"1 s\"}");
  if (!x.is_table() && !x.truth())
    return to.cache.reset();
  auto rule = to.cache.value_or(cache_rule{});
  if (x.is_table()) {
    const auto is_list
      = [](const toml_entry& y) { return y.key() == "statuses" || y.key() == "tags"; };
    rule = read_table(x, keys_of_cache(), {"statuses", "tags"}, is_list, std::move(rule));
    if (const auto statuses = x.find("statuses"))
      rule.statuses = read_cached_statuses(*statuses);
    if (const auto tags = x.find("tags"))
      rule.tags = read_cache_tags(*tags);
  }
  rule.is_for_service = !to.service.empty();
  to.cache = std::move(rule);
}

void set_cache_versions(const toml_entry& root, std::vector<route>& routes) {
  // Without the groups, because pages must outlast the servers that they stand in for.
  auto text = std::string{};
  for (const auto* name : {"routes", "sites"})
    if (const auto tables = root.find(name))
      for (const auto& x : tables->elements())
        text += x.json();
  if (const auto maps = root.find("maps"))
    text += maps->json();
  const auto digest = std::hash<std::string>{}(text);
  for (std::size_t i = 0; i < routes.size(); ++i)
    if (auto& cache = routes[i].cache)
      cache->version = fmt::format("{:x} {}", digest, i);
}

} // namespace troupe::router::front
