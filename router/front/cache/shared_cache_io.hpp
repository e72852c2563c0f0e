/// The load balancer's cache of HTTP responses (*pages*): the store and metrics that all threads
/// share, and each thread's access to them. A *purge* invalidates pages by *label* (URL or tag).
#pragma once

#include "actors/base/metrics.hpp"
#include "actors/engine/node_clock.hpp"
#include "router/front/cache/store.hpp"
#include "router/front/proxy/cache_io.hpp"

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

namespace troupe::router::front {

struct cache_metrics {
  explicit cache_metrics(metrics_registry& registry);

  // Each request at a route with a cache counts in one of the first five.
  counter& hits;
  counter& stale;
  counter& misses;
  counter& waited; ///< Answered by another request's fetch.
  counter& passed; ///< Sent to the origin server without caching.

  counter& bypassed; ///< Skipped the cache, because a purge may have been missed.
  counter& evicted;
  counter& purges;
  gauge& objects;
  gauge& bytes;
};

class shared_cache final : public cache {
public:
  /// `wake` asks the purge manager to call `is_used` and `take_purges`. The references outlive it.
  shared_cache(
    std::size_t bytes_max, const actors::node_clock& clock, metrics_registry& registry,
    std::function<void()> wake)
      : clock_{clock}, metrics_{registry}, wake_{std::move(wake)}, store_{bytes_max} {}

  void rules_are(const front::rules& rules) override;
  [[nodiscard]] std::unique_ptr<cache_of_loop> open(actors::event_loop& loop) override;

  [[nodiscard]] bool is_used() const { return is_used_; } ///< Any route has a cache.

  /// Returns "on", or "bypassed" or "partly bypassed" while the store may have missed a purge.
  [[nodiscard]] const char* state();

  /// Calls `action` with the store, under the lock.
  template <class Action>
  auto with_store(const Action& action) {
    const auto lock = std::lock_guard{mutex_};
    return action(store_);
  }

  /// Ends a fetch: stores its page, and tells the waiters.
  void end(const flight_ptr& flight, const fetch_result& x);

  /// Removes pages on this node only.
  void remove(const std::vector<std::string>& labels);

  /// Removes the pages of a URL on this node, after a request has changed it.
  void invalidate(const std::string& url_label);

  /// Removes pages here, and queues the labels for `take_purges`, to be purged on all nodes.
  void purge(const std::vector<std::string>& labels);
  [[nodiscard]] std::vector<std::string> take_purges();

  // These call `page_store`. The last two read only its constants, so they take no lock.
  void trust_until(time_point when);
  [[nodiscard]] bool reserve(page_body& body, std::size_t bytes);
  [[nodiscard]] std::shared_ptr<page_body> make_body() const {
    return store_.make_body();
  }
  [[nodiscard]] std::size_t bytes_max() const { return store_.bytes_max(); }

  [[nodiscard]] const actors::node_clock& clock() const { return clock_; }
  [[nodiscard]] const cache_metrics& metrics() const { return metrics_; }

private:
  void show_size();

  const actors::node_clock& clock_;
  cache_metrics metrics_;
  std::function<void()> wake_;
  std::atomic<bool> is_used_ = false;
  std::atomic<const char*> untrusted_state_ = "on";

  std::mutex mutex_; // Guards all below.
  page_store store_;
  std::set<std::string> purges_;
};

class cache_fetch;

/// One event loop's access to the cache. Owns the fetches that began there, from `keep` to `drop`.
class loop_cache final : public cache_of_loop {
public:
  /// @pre the references outlive it.
  loop_cache(shared_cache& shared, actors::event_loop& loop)
      : shared_{shared}, loop_{loop} {}

  [[nodiscard]] std::unique_ptr<http_exchange>
  begin(cache_client& client, route_walk& walk, std::string& status) override;
  [[nodiscard]] bool note(
    const request_head& request, const response_start& response,
    std::string& rest) override;

  /// Purges the tags in a response's Troupe-Purge header. Returns whether `fields` has that header.
  bool purge_as_told(std::string_view fields);

  /// Whether few enough fetches run that one may go on without a client.
  [[nodiscard]] bool has_room_for_fetch() const;
  void keep(std::shared_ptr<cache_fetch> x) { fetches_.insert(std::move(x)); }
  void drop(const std::shared_ptr<cache_fetch>& x) { fetches_.erase(x); }

  [[nodiscard]] shared_cache& shared() const { return shared_; }
  [[nodiscard]] actors::event_loop& loop() const { return loop_; }

  // Scratch buffers for the current request, reused to avoid allocations.
  std::string key;
  std::string fields;

private:
  shared_cache& shared_;
  actors::event_loop& loop_;
  std::unordered_set<std::shared_ptr<cache_fetch>> fetches_;
};

} // namespace troupe::router::front
