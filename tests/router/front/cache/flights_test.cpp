#include "router/front/cache/store.hpp"
#include "tests/router/front/cache/bodies.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

using namespace std::chrono_literals;

/// 600 requests reach a real store within 0.6 s, and act as `cache_exchange` does.
class cold_crowd {
public:
  struct answer {
    duration after;
    fetch_end how;
  };

  /// The server repeats its last answer.
  explicit cold_crowd(std::vector<answer> answers, bool has_catalog = true)
      : answers_{std::move(answers)} {
    store_.trust_until(has_catalog ? time_point::max() : time_point::min());
    auto arrival = duration{};
    for (auto& x : requests_) {
      arrival += 1ms;
      x.since = time_point{arrival};
      after(arrival, [this, &x] { ring(x); });
    }
    while (!events_.empty()) {
      auto next = events_.extract(events_.begin());
      now_ = next.key();
      REQUIRE(now_ < time_point{1h});
      next.mapped()();
    }
  }

  std::size_t fetch_count = 0;
  std::size_t page_count = 0;     ///< Requests that got the page.
  std::vector<std::size_t> waves; ///< The fetches that began together.
  duration longest{};

private:
  struct request {
    time_point since;
    wait_history history;
    bool is_queued = false;
    bool waits = true;
  };

  void after(duration time, std::function<void()> what) {
    events_.emplace(now_ + time, std::move(what));
  }

  void finish(request& x, bool has_page) {
    x.waits = false;
    page_count += has_page ? 1U : 0U;
    longest = std::max(longest, now_ - x.since);
  }

  void ring(request& x) {
    if (!x.waits)
      return;
    after(5s, [this, &x] { ring(x); });
    look(x);
  }

  void look(request& x) {
    using kind = page_store::finding::kind;
    const auto query
      = page_store::query{"a", head_, now_, 5s, x.since, x.history.flights_max()};
    const auto found = store_.find(query);
    if (found.is == kind::fresh)
      finish(x, true);
    else if (found.is != kind::wait)
      fetch(x, found.flight);
    else if (!std::exchange(x.is_queued, true))
      store_.wait(
        *found.flight, query, [this, &x](const fetch_result& y) { wake(x, y); });
  }

  void wake(request& x, const fetch_result& y) {
    x.is_queued = false;
    if (!x.waits)
      return;
    if (y.how == fetch_end::unshared)
      fetch(x, nullptr);
    else if (!y.page && x.history.goes_on_after(y.how))
      look(x);
    else
      finish(x, y.page != nullptr);
  }

  void fetch(request& x, const flight_ptr& flight) {
    x.waits = false;
    if (std::exchange(last_fetch_, now_) != now_)
      waves.push_back(0);
    ++waves.back();
    const auto next = answers_.at(std::min(fetch_count++, answers_.size() - 1));
    after(next.after, [this, &x, flight, next] {
      auto result = fetch_result{next.how};
      if (next.how == fetch_end::page)
        result.page = std::make_shared<cached_page>(
          cached_page{.body = body_in(store_, "x"), .fresh_until = now_ + 1h});
      finish(x, result.page != nullptr);
      if (flight)
        for (const auto& tell : store_.end(flight, result, now_))
          tell();
    });
  }

  std::vector<answer> answers_;
  page_store store_{1 << 20};
  request_head head_;
  std::vector<request> requests_{600};
  std::multimap<time_point, std::function<void()>> events_;
  time_point now_{};
  time_point last_fetch_{};
};

TEST_CASE("page_flights: a slow server gets one more request for each wait_max") {
  const auto crowd = cold_crowd{{{17s, fetch_end::page}}};
  CHECK(crowd.fetch_count == 4);
  CHECK(crowd.page_count == 600);
}

TEST_CASE("page_flights: a later fetch serves those who wait for one that hangs") {
  const auto crowd = cold_crowd{{{60s, fetch_end::failed}, {1s, fetch_end::page}}};
  CHECK(crowd.fetch_count == 2);
  CHECK(crowd.page_count == 599);
}

TEST_CASE("page_flights: failures of later fetches do not end the wait for a slow one") {
  const auto crowd = cold_crowd{{{17s, fetch_end::page}, {1ms, fetch_end::failed}}};
  CHECK(crowd.fetch_count == 4);
  CHECK(crowd.page_count == 597);
}

TEST_CASE("page_flights: one bad fetch costs the others no page") {
  for (const auto how : {fetch_end::failed, fetch_end::declined, fetch_end::outdated}) {
    const auto crowd = cold_crowd{{{1s, how}, {1s, fetch_end::page}}};
    CHECK(crowd.fetch_count <= 5);
    CHECK(crowd.page_count == 599);
  }
}

TEST_CASE("page_flights: the second failure answers all waiters") {
  CHECK(cold_crowd{{{1s, fetch_end::failed}}}.fetch_count == 2);
  CHECK(cold_crowd{{{60s, fetch_end::failed}}}.fetch_count <= 14);
}

TEST_CASE("page_flights: personal pages are fetched together") {
  CHECK(
    cold_crowd{{{1s, fetch_end::unshared}}}.waves == std::vector<std::size_t>{1, 599});
}

TEST_CASE("page_flights: other pages that cannot be shared are fetched in waves") {
  for (const auto how : {fetch_end::too_large, fetch_end::declined}) {
    CHECK(
      cold_crowd{{{1s, how}}}.waves == std::vector<std::size_t>{1, 4, 16, 64, 256, 259});
    CHECK(cold_crowd{{{7s, how}}}.longest <= 6 * 7s);
  }
  CHECK(cold_crowd{{{1s, fetch_end::outdated}}}.longest <= 9s);
}

TEST_CASE("page_flights: without the catalog, the waiters share the next fetch") {
  for (const auto time : {1s, 7s}) {
    const auto crowd = cold_crowd{{{time, fetch_end::page}}, false};
    CHECK(crowd.fetch_count == (time == 1s ? 2 : 3));
    CHECK(crowd.page_count == 600);
  }
}

} // namespace
} // namespace troupe::router
