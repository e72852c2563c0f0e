#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/front/import/answers.hpp"

#include <algorithm>
#include <set>
#include <span>

#include <fmt/format.h>

namespace troupe::router::front::nginx {

namespace {

constexpr auto default_inactive_ms = std::uint64_t{600'000};
constexpr auto cache_time_max_ms = std::uint64_t{365} * 24 * 3'600'000;

/// Whether a `proxy_cache_key` has nothing that the key of the load balancer lacks.
bool is_key_of_url(std::string key) {
  for (const auto* name :
       {"$scheme", "$proxy_host", "$http_host", "$host", "$request_uri",
        "$request_method", "$uri", "$is_args", "$args"})
    key = replace_all(key, name, " ");
  return key.find('$') == std::string::npos && !has_substring(key, " _");
}

/// The directive without which a cache could send what nginx would not, or null.
const directive* obstacle_to_cache(const directive& block) {
  for (const auto* name : {"proxy_no_cache", "proxy_cache_bypass"})
    if (const auto all = block.inherited(name); !all.empty())
      return all.front();
  for (const auto* x : block.inherited("proxy_cache_key"))
    if (!is_key_of_url(x->arguments[0]))
      return x;
  for (const auto* x : block.inherited("proxy_ignore_headers"))
    for (const auto& word : x->arguments)
      if (is_among(lower_case(word), "cache-control expires"))
        return x;
  return nullptr;
}

/// A route has one time, so it gets the shortest. The first line with a status counts for it.
void add_lifetime(verdict_table& verdicts, const directive& block, toml_entries& keys) {
  auto time = cache_time_max_ms;
  auto statuses = std::set<std::uint64_t>{};
  auto has_any = false;
  const auto all = block.inherited("proxy_cache_valid");
  const auto time_of
    = [](const directive* x) { return milliseconds_of(x->arguments.back()).value_or(0); };
  const auto end
    = std::ranges::find(all, 0U, time_of); // Later lines may have its statuses.
  for (const auto* x : std::span{all.begin(), end}) {
    const auto& words = x->arguments;
    time = std::min(time, time_of(x));
    if (words.size() == 1)
      statuses.insert({200, 301, 302});
    for (std::size_t i = 0; i + 1 < words.size(); ++i)
      if (const auto status = number_of(words[i]).value_or(0);
          status >= 200 && status < 500 && status != 206 && status != 304)
        statuses.insert(status);
      else
        verdicts.differ(
          *x, "the time does not apply to "
                + (words[i] == "any" ? "5xx and bad requests" : words[i]));
    has_any = has_any || has_element(words, "any");
  }
  for (auto x = all.begin(); x != all.end(); ++x)
    if (x < end && time_of(*x) == time)
      verdicts.keep(**x);
    else
      verdicts.differ(
        **x, x < end ? fmt::format(
               "a route has one time, the shortest: {} instead of {}", toml_time(time),
               toml_time(time_of(*x)))
                     : "lines from a time of 0 on are left out");
  if (statuses.empty() && !has_any)
    return;
  keys["for"] = toml_time(time);
  keys["statuses"] = has_any ? "\"any\"" : fmt::format("[{}]", fmt::join(statuses, ", "));
}

void add_stale_times(
  verdict_table& verdicts, const directive& block, toml_entries& keys) {
  for (const auto* x : block.inherited("proxy_cache_use_stale")) {
    const auto has
      = [x](std::string_view word) { return has_element(x->arguments, word); };
    if (has("off"))
      return verdicts.keep(*x);
    if (has("updating"))
      keys["stale"] = toml_time(default_inactive_ms);
    if (has("error") && has("timeout"))
      keys["stale_if_error"] = toml_time(default_inactive_ms);
    verdicts.differ(
      *x,
      "`updating` becomes stale, and `error timeout` becomes stale_if_error, which also "
      "covers 500 and 502 to 504; both end after 10 min");
  }
}

} // namespace

void add_cache(import_context& context, const directive& block, route_draft& route) {
  const auto all = block.inherited("proxy_cache");
  if (
    all.empty() || all.front()->arguments[0] == "off"
    || !context.is_on(block, "proxy_buffering", true))
    return;
  auto& verdicts = context.verdicts;
  const auto& cache = *all.front();
  if (cache.arguments[0].find('$') != std::string::npos)
    return verdicts.differ(
      cache, "a variable cannot choose the cache, so it is left out");
  if (const auto* other = obstacle_to_cache(block)) {
    verdicts.differ(*other, "the route gets no cache");
    return verdicts.differ(
      cache, fmt::format(
               "it is left out because of {} at {}; write the key `cache` yourself",
               other->name, other->place()));
  }
  auto keys = toml_entries{{"with_cookies", "true"}, {"strict_purges", "false"}};
  add_lifetime(verdicts, block, keys);
  add_stale_times(verdicts, block, keys);
  route.add("cache", toml_table(keys));
  verdicts.differ(
    cache, "the cache is in memory, and keeps nothing above 8 MiB or for requests with "
           "Authorization");
}

} // namespace troupe::router::front::nginx
