#include "router/front/cache/shared_cache_io.hpp"

#include "actors/base/text.hpp"
#include "router/front/cache/exchange_io.hpp"
#include "router/http/response.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router::front {

namespace {

constexpr std::size_t untaken_purges_max = 1'024;

counter& requests_with(metrics_registry& registry, const std::string& result) {
  return registry.make_counter(
    "troupe_router_front_cache_requests_total", "Requests at routes with a cache.",
    {{"result", result}});
}

} // namespace

cache_metrics::cache_metrics(metrics_registry& registry)
    : hits{requests_with(registry, "hit")}, stale{requests_with(registry, "stale")},
      misses{requests_with(registry, "miss")}, waited{requests_with(registry, "waited")},
      passed{requests_with(registry, "passed")},
      bypassed{registry.make_counter(
        "troupe_router_front_cache_bypassed_total",
        "Requests that passed the cache because the node had not heard the catalog.")},
      evicted{registry.make_counter(
        "troupe_router_front_cache_evicted_total",
        "Responses that left the cache to make room for others.")},
      purges{registry.make_counter(
        "troupe_router_front_cache_purges_total",
        "Purges that the node has applied: one for each URL or tag.")},
      objects{registry.make_gauge(
        "troupe_router_front_cache_objects", "Responses in the cache.")},
      bytes{registry.make_gauge(
        "troupe_router_front_cache_bytes", "Memory of the responses in the cache.")} {}

void shared_cache::rules_are(const front::rules& rules) {
  const auto has = [&](bool is_strict) {
    return std::ranges::any_of(rules.routes, [&](const route& x) {
      return x.cache && x.cache->strict_purges == is_strict;
    });
  };
  untrusted_state_ = !has(true) ? "on" : has(false) ? "partly bypassed" : "bypassed";
  const auto is_used = has(true) || has(false);
  if (is_used_.exchange(is_used) == is_used)
    return;
  if (!is_used)
    remove({std::string{label_of_all}});
  wake_();
}

std::unique_ptr<cache_of_loop> shared_cache::open(actors::event_loop& loop) {
  return std::make_unique<loop_cache>(*this, loop);
}

const char* shared_cache::state() {
  const auto lock = std::lock_guard{mutex_};
  return store_.is_trusted(clock_.now()) ? "on" : untrusted_state_.load();
}

void shared_cache::show_size() {
  metrics_.objects.set(static_cast<double>(store_.page_count()));
  metrics_.bytes.set(static_cast<double>(store_.bytes()));
  metrics_.evicted.add(store_.evicted_count() - metrics_.evicted.value());
}

void shared_cache::end(const flight_ptr& flight, const fetch_result& x) {
  const auto calls = with_store([&](page_store& store) {
    auto result = store.end(flight, x, clock_.now());
    show_size();
    return result;
  });
  for (const auto& tell : calls)
    tell();
}

void shared_cache::remove(const std::vector<std::string>& labels) {
  const auto lock = std::lock_guard{mutex_};
  for (const auto& x : labels)
    store_.purge(x);
  show_size();
}

void shared_cache::invalidate(const std::string& url_label) {
  const auto lock = std::lock_guard{mutex_};
  store_.invalidate(url_label);
  show_size();
}

void shared_cache::purge(const std::vector<std::string>& labels) {
  remove(labels);
  const auto was_empty = with_store([&](const page_store&) {
    const auto result = purges_.empty();
    purges_.insert(labels.begin(), labels.end());
    if (purges_.size() > untaken_purges_max)
      purges_ = {std::string{label_of_all}};
    return result;
  });
  if (was_empty)
    wake_();
}

std::vector<std::string> shared_cache::take_purges() {
  const auto lock = std::lock_guard{mutex_};
  const auto all = std::exchange(purges_, {});
  return {all.begin(), all.end()};
}

void shared_cache::trust_until(time_point when) {
  const auto lock = std::lock_guard{mutex_};
  store_.trust_until(when);
  show_size(); // A body that its last client releases tells nobody.
}

bool shared_cache::reserve(page_body& body, std::size_t bytes) {
  const auto lock = std::lock_guard{mutex_};
  return store_.reserve(body, bytes);
}

namespace {

// Fetches outlive their clients, so the limits for clients do not bound them.
constexpr std::size_t fetches_max = 4'096;

bool is_unsafe_method(std::string_view x) {
  return x != "GET" && x != "HEAD" && x != "OPTIONS" && x != "TRACE";
}

} // namespace

std::unique_ptr<http_exchange>
loop_cache::begin(cache_client& client, route_walk& walk, std::string& status) {
  const auto& where = *client.about().where;
  const auto wanted = cache_request_of(
    *walk.info().head, *where.rule->cache,
    where.servers ? std::string_view{where.servers->config().sticky_cookie} : "");
  if (wanted.obstacle.empty())
    return std::make_unique<cache_exchange>(*this, client, walk, wanted);
  shared_.metrics().passed.add();
  walk.note_cache_status(wanted.obstacle == "method" ? "" : "BYPASS");
  status
    = wanted.obstacle == "method"
        ? cache_status_line("fwd=method")
        : cache_status_line(std::string{"fwd=bypass; detail="}.append(wanted.obstacle));
  return nullptr;
}

bool loop_cache::purge_as_told(std::string_view lines) {
  auto result = false;
  auto labels = std::vector<std::string>{};
  for_each_field(lines, [&](std::string_view name, std::string_view value) {
    if (!equals_ignoring_case(name, purge_field))
      return;
    result = true;
    append_tag_labels(value, labels);
  });
  if (!labels.empty())
    shared_.purge(labels);
  return result;
}

bool loop_cache::note(
  const request_head& request, const response_start& response, std::string& rest) {
  // No stored page has the field.
  if (!shared_.is_used() || response.fields.data() == fields.data())
    return false;
  // RFC 9111, section 4.4.
  if (response.status < 400 && is_unsafe_method(request.method))
    shared_.invalidate(label_of_url(request.host, request.target));
  if (!purge_as_told(response.fields))
    return false;
  for_each_field(response.fields, [&](std::string_view name, std::string_view value) {
    if (!equals_ignoring_case(name, purge_field))
      append_field(name, value, rest);
  });
  return true;
}

bool loop_cache::has_room_for_fetch() const { return fetches_.size() < fetches_max; }

} // namespace troupe::router::front
