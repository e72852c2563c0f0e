/// Request coalescing for the response cache. A *flight* is a fetch that is under way, with the
/// requests that wait for it. Does no I/O; not thread-safe.
///
/// Only a response that is meant for one client sends all waiters to the server. After any other
/// end, and after `wait_max`, they look again, and `page_flights::awaited` lets few of them fetch.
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
  page,
  outdated,  ///< A purge may have come between, or the fetch was cancelled.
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
  /// Returns false if the request must take the failure as its answer.
  [[nodiscard]] bool goes_on_after(fetch_end how);

  /// The request fetches if fewer fetches of its page are under way.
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
    bool is_trusted = true;        ///< The store had missed no purge then.
  };

  std::string key;
  std::string variant;
  time_point began{};
  std::uint64_t purge_count = 0; ///< Purges before the fetch began.
  std::string url_label{};
  bool collects = true; ///< False: the page has just been too large.
  std::vector<waiting> waiters{};
};

using flight_ptr = std::shared_ptr<page_flight>;

class page_flights {
public:
  /// What the waiters must be told.
  using calls = std::vector<std::function<void()>>;

  /// The fetch to wait for. Null if fewer than `count_max` are under way, or if none has begun
  /// after `late`. `key` ends with the variant.
  [[nodiscard]] flight_ptr
  awaited(const std::string& key, std::size_t count_max, time_point late) const;

  void begin(const flight_ptr& flight);

  /// Removes `flight`, and returns the calls that notify its waiters. If the page was purged during
  /// the fetch, `clean_count` is the number of purges before that one.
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
