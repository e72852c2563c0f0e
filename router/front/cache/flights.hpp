/// Request coalescing for the load balancer's cache of responses (*pages*). A *flight* is a fetch
/// in progress, with the requests that wait for it. Only a private response sends all waiters to
/// the server. After any other result, and after `wait_max`, the waiters repeat their lookup, and
/// `page_flights::awaited` lets few of them fetch. Does no I/O; not thread-safe.
#pragma once

#include "router/front/cache/page.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

namespace troupe::router::front {

enum class fetch_end : std::uint8_t {
  page,      ///< Success: the response can be shared.
  outdated,  ///< A purge (invalidation) may have intervened, or the fetch was cancelled.
  unshared,  ///< The response is for one client, so each request must ask the server.
  declined,  ///< The server has refused this request, or the memory is full.
  too_large, ///< The response is too large or too slow to be collected.
  failed,
};

struct fetch_result {
  fetch_end how = fetch_end::outdated;
  page_ptr page{};     ///< With `fetch_end::page`. It may be one of another variant.
  unsigned status = 0; ///< With `fetch_end::failed`.
};

using page_waiter = std::function<void(const fetch_result&)>;

/// What a request has learned from the fetches that gave it no page.
class wait_history {
public:
  /// Records a fetch's result. Returns true to look up again, false to answer with the failure.
  [[nodiscard]] bool goes_on_after(fetch_end how);

  /// The request may start its own fetch while fewer than this many are under way for its page.
  [[nodiscard]] std::size_t flights_max() const { return flights_max_; }

private:
  std::size_t flights_max_ = 1;
  unsigned round_count_ = 0;
  unsigned failure_count_ = 0;
};

struct page_flight {
  struct waiting {
    page_waiter tell;
    time_point since;              ///< When the request arrived.
    std::uint64_t purge_count = 0; ///< Purges before it began to wait.
    bool is_trusted = true;        ///< The cache had missed no purge then.
  };

  std::string key;
  std::string variant; ///< The request's values of the headers in Vary.
  time_point began{};
  std::uint64_t purge_count = 0; ///< Purges before the fetch began.
  std::string url_label{};       ///< Identifies the URL in purges.
  bool collects = true; ///< False: do not buffer; the page was recently too large.
  std::vector<waiting> waiters{};
};

using flight_ptr = std::shared_ptr<page_flight>;

class page_flights {
public:
  using calls = std::vector<std::function<void()>>; ///< Run these to wake the waiters.

  /// Returns the fetch to wait for, or null if the caller should fetch: fewer than `count_max` are
  /// under way, or none has begun after `late`. `key` ends with the variant.
  [[nodiscard]] flight_ptr
  awaited(const std::string& key, std::size_t count_max, time_point late) const;

  /// Registers a fetch, so that `awaited` finds it. Call `end` for it exactly once.
  void begin(const flight_ptr& flight);

  /// Removes `flight`, and returns the calls that notify its waiters. If the page was purged during
  /// the fetch, `clean_count` is the number of purges before that one. Otherwise it is UINT64_MAX.
  [[nodiscard]] calls
  end(const flight_ptr& flight, const fetch_result& x, std::uint64_t clean_count);

  [[nodiscard]] bool has_url(const std::string& label) const {
    return counts_by_url_.contains(label);
  }

private:
  struct of_page {
    std::vector<flight_ptr> all; // The oldest first.
    time_point last_began{};     // That fetch may have ended.
  };

  std::unordered_map<std::string, of_page> by_key_;
  std::unordered_map<std::string, std::size_t> counts_by_url_;
};

} // namespace troupe::router::front
