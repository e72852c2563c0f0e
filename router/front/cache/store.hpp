/// The pages of one node, and the fetches that are under way for them. Not thread-safe.
///
/// Invariants: the entries need at most `bytes_max`; the least recently used one leaves first. A
/// request that begins after a purge gets no page with its label whose fetch began before.
/// Cost: O(1) for each entry that a call touches.
#pragma once

#include "router/front/cache/page.hpp"
#include "router/http/head.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

namespace troupe::router {

enum class fetch_end : std::uint8_t {
  page,
  outdated, ///< A purge has come between. The request must look again.
  unshared, ///< Each request must ask the server itself.
  failed,
};

/// Gets a page only with `fetch_end::page`. It may be one of another variant.
using page_waiter = std::function<void(fetch_end, const page_ptr&)>;

/// One fetch. Only the store uses the members.
struct page_flight {
  struct waiting {
    page_waiter tell;
    std::uint64_t purge_count = 0; ///< When it came.
  };

  std::string key;
  std::string variant;
  time_point began{};
  std::uint64_t purge_count = 0; ///< When it began.
  std::string url_label{};
  std::vector<waiting> waiters{};
};

using flight_ptr = std::shared_ptr<page_flight>;

class page_store {
public:
  /// How long requests go straight to the server after an answer that cannot be shared.
  static constexpr duration unshared_for = std::chrono::seconds{3};
  static constexpr duration failed_for = std::chrono::seconds{1};

  struct query {
    std::string_view key;
    const request_head& head;
    time_point now;
    duration wait_max; ///< A fetch that is older gets no more waiters.
    bool may_fetch = true;
  };

  struct finding {
    enum class kind : std::uint8_t {
      fresh,
      stale,    ///< Send `page`. With a `flight`, also fetch a new one.
      fetch,    ///< `page` is an expired one, or null.
      wait,     ///< Call `wait` at once.
      pass,     ///< Ask the server, and store nothing.
      bypassed, ///< The same, because the node may have missed a purge.
    };
    kind is = kind::pass;
    page_ptr page{};
    flight_ptr flight{}; ///< The caller must `end` it, unless it waits.
  };

  /// What the waiters of a fetch must be told.
  using calls = std::vector<std::function<void()>>;

  explicit page_store(std::size_t bytes_max) : bytes_max_{bytes_max} {}

  [[nodiscard]] finding find(const query& x);
  void wait(page_flight& flight, page_waiter waiter) const;

  /// The page that may be sent instead of an error, or null.
  [[nodiscard]] page_ptr find_for_error(const query& x);

  /// `page` is set with `fetch_end::page` only. Call it once for each fetch.
  [[nodiscard]] calls
  end(const flight_ptr& flight, fetch_end how, const page_ptr& page, time_point now);

  void purge(const std::string& label);

  /// Purges a URL only if it has a page or a fetch. Most writes go to other URLs, and would push
  /// the purges that fetches need out of the memory.
  void invalidate(const std::string& url_label);

  /// No purge that the store has not seen returns before `when`.
  void trust_until(time_point when) { trusted_until_ = when; }
  [[nodiscard]] bool is_trusted(time_point now) const { return now < trusted_until_; }

  [[nodiscard]] std::size_t page_count() const { return page_count_; }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  [[nodiscard]] std::size_t bytes_max() const { return bytes_max_; }
  [[nodiscard]] std::uint64_t evicted_count() const { return evicted_count_; }

private:
  /// Has a page, or the names by which its pages vary, or a time until which requests pass.
  struct entry {
    std::string key;
    page_ptr page{};
    std::vector<std::string> vary{};
    time_point passes_until{};
    time_point asked{}; // When its fetch began.
    std::size_t bytes = 0;
  };

  [[nodiscard]] entry* touch(std::string_view key);
  [[nodiscard]] entry* entry_for(const query& x, std::string& variant);
  void put(entry x);
  void erase(std::string_view key);
  void keep(const page_flight& flight, const page_ptr& page);
  void remember_unshared(const page_flight& flight, fetch_end how, time_point now);
  [[nodiscard]] std::uint64_t
  last_clean_count(const page_flight& flight, const cached_page& page) const;

  std::size_t bytes_max_;
  std::list<entry> entries_; // The most recently used one first.
  std::unordered_map<std::string_view, std::list<entry>::iterator> by_key_;
  std::unordered_map<std::string, std::unordered_set<std::string_view>> keys_by_label_;
  std::unordered_map<std::string, flight_ptr> flights_;        // By key and variant.
  std::unordered_map<std::string, std::size_t> flight_counts_; // By the label of the URL.
  std::deque<std::string> purges_;                             // The latest.
  std::uint64_t purge_count_ = 0;
  time_point trusted_until_ = time_point::min();
  std::size_t bytes_ = 0;
  std::size_t page_count_ = 0;
  std::uint64_t evicted_count_ = 0;
};

} // namespace troupe::router
