#include "router/front/cache/shared_cache_io.hpp"

#include "router/front/cache/loop_cache_io.hpp"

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

} // namespace troupe::router::front
