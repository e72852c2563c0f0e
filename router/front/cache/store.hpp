/// The memory of the load balancer's response cache: an LRU map of responses (*pages*), and the
/// fetches in progress (*flights*), for which other requests can wait. Not thread-safe.
/// Invariants: the entries and all bodies that exist need at most `bytes_max`; the least recently
/// used page that nobody reads leaves first. A request that begins after a purge gets no page with
/// the purged label (URL or tag) whose fetch began before.
/// Cost: O(1) for each entry that a call touches.
#pragma once

#include "actors/base/lru_map.hpp"
#include "router/front/cache/flights.hpp"
#include "router/front/cache/page.hpp"
#include "router/http/head.hpp"

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

namespace troupe::router::front {

class page_store {
public:
  /// How long requests go straight to the server after an answer that cannot be shared.
  static constexpr duration unshared_for = std::chrono::seconds{3};

  struct query {
    std::string_view key;
    const request_head& head;
    time_point now;
    duration wait_max;           ///< After this time, one more fetch may begin.
    time_point since = now;      ///< When the request arrived.
    std::size_t flights_max = 1; ///< Wait if this many fetches of the page are running.
    bool is_strict = true;       ///< Ignore stored pages unless `is_trusted`.
  };

  struct finding { ///< The result of `find`: what the caller must do.
    enum class kind : std::uint8_t {
      fresh,
      stale, ///< Send `page`. With a `flight`, also fetch a new one.
      fetch, ///< Fetch from the server. `page` is an expired one, or null.
      wait,  ///< Call `wait` at once.
      pass,  ///< Ask the server, and store nothing.
    };
    kind is = kind::pass;
    page_ptr page{};
    flight_ptr flight{};      ///< The caller must `end` it, unless it waits.
    bool is_bypassed = false; ///< Ignored stored pages: a purge may have been missed.
  };

  explicit page_store(std::size_t bytes_max) : bytes_max_{bytes_max} {}

  /// Looks up a request, and registers a new flight if the caller must fetch.
  [[nodiscard]] finding find(const query& x);
  /// Adds `waiter` to the callbacks that `end` returns for `flight`.
  void wait(page_flight& flight, const query& x, page_waiter waiter) const;

  /// The page that may be sent instead of an error, or null.
  [[nodiscard]] page_ptr find_for_error(const query& x);

  /// Ends a fetch and stores its page, if any. Call it once, and run the result to wake waiters.
  [[nodiscard]] page_flights::calls
  end(const flight_ptr& flight, const fetch_result& x, time_point now);

  /// Returns an empty body that counts against `bytes_max`. Call `reserve` before appending.
  [[nodiscard]] std::shared_ptr<page_body> make_body() const {
    return std::make_shared<page_body>(body_bytes_);
  }

  /// Lets `body` grow to `bytes`. Returns false, and removes no page, if there is no room.
  [[nodiscard]] bool reserve(page_body& body, std::size_t bytes);

  void purge(const std::string& label); ///< Removes all pages with this URL or tag.

  /// Purges a URL only if it has a page or a fetch. Most writes go to other URLs, and would flood
  /// the bounded history of purges against which fetches are checked.
  void invalidate(const std::string& url_label);

  /// Sets the lease: before `when`, no purge can complete without this store having seen it.
  void trust_until(time_point when) { trusted_until_ = when; }
  [[nodiscard]] bool is_trusted(time_point now) const { return now < trusted_until_; }

  [[nodiscard]] std::size_t page_count() const { return page_count_; }
  [[nodiscard]] std::size_t bytes() const { return bytes_ + *body_bytes_; }
  [[nodiscard]] std::size_t bytes_max() const { return bytes_max_; }
  [[nodiscard]] std::uint64_t evicted_count() const { return evicted_count_; }

private:
  /// Has a page, or the names by which its pages vary, or a time until which requests pass.
  struct entry {
    page_ptr page{};
    std::vector<std::string> vary{};
    time_point passes_until{};
    time_point asked{};    // When its fetch began.
    std::size_t bytes = 0; // Without the body.

    /// Whether its memory would stay in use without it.
    [[nodiscard]] bool is_in_use() const {
      return page && (page.use_count() > 1 || page->body.use_count() > 1);
    }
  };

  [[nodiscard]] bool trusts(const query& x) const {
    return !x.is_strict || is_trusted(x.now);
  }
  [[nodiscard]] bool make_room(std::size_t wanted, std::size_t spared);
  [[nodiscard]] entry* entry_for(const query& x, std::string& variant);
  void put(std::string key, entry x);
  void erase(std::string_view key);
  void keep(const page_flight& flight, const page_ptr& page);
  void remember_unshared(const page_flight& flight, time_point now);
  [[nodiscard]] std::uint64_t
  last_clean_count(const page_flight& flight, const cached_page& page) const;

  std::size_t bytes_max_;
  lru_map<std::string, entry> entries_;
  std::unordered_map<std::string, std::unordered_set<std::string_view>> keys_by_label_;
  page_flights flights_;
  std::deque<std::string> purges_; // The latest.
  std::uint64_t purge_count_ = 0;
  time_point trusted_until_ = time_point::min();
  std::size_t bytes_ = 0; // The size of the entries, without bodies.
  std::shared_ptr<std::atomic<std::size_t>> body_bytes_
    = std::make_shared<std::atomic<std::size_t>>(0);
  std::size_t page_count_ = 0;
  std::uint64_t evicted_count_ = 0;
};

} // namespace troupe::router::front
