#include "actors/net/asio_name_lookup.hpp"

#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <doctest/doctest.h>

namespace troupe::actors {
namespace {

using namespace std::chrono_literals;

/// A resolver that knows "known", hangs on "slow" until `release`, and fails for all others
/// with the name as the reason.
struct mock_names {
  /// Returns when everybody who has asked for "slow" has been answered.
  void release() {
    const auto last = std::make_shared<std::promise<void>>();
    lookup->find("slow", [last](const auto&) { last->set_value(); });
    gate.set_value();
    REQUIRE(last->get_future().wait_for(30s) == std::future_status::ready);
  }

  name_lookup::callback note() {
    return [this](const lookup_result& x) { results.push_back(x); };
  }

  std::promise<void> gate;
  std::shared_ptr<std::atomic<int>> asked = std::make_shared<std::atomic<int>>(0);
  std::shared_ptr<name_lookup> lookup = std::make_shared<name_lookup>(
    [count = asked, released = gate.get_future().share()](const std::string& host) {
      ++*count;
      if (host == "slow")
        static_cast<void>(released.wait_for(60s)); // Ends the thread of a failed test.
      if (host == "known")
        return lookup_result{{boost::asio::ip::make_address("127.0.0.7")}, {}};
      return lookup_result{{}, host};
    });
  std::vector<lookup_result> results;
  boost::asio::io_context context;
  name_query query{context, lookup};
};

TEST_CASE_FIXTURE(
  mock_names, "name_lookup: a slow lookup delays no other and is not repeated") {
  auto slow = name_query{context, lookup};
  auto slow_too = name_query{context, lookup};
  slow.find("slow", 30s, note());
  slow_too.find("slow", 30s, note());
  query.find("quick", 30s, note());
  context.run_one();
  REQUIRE(results.size() == 1);
  CHECK(results[0].failure == "quick");
  release();
  context.run();
  REQUIRE(results.size() == 3);
  CHECK(results[1].failure == "slow");
  CHECK(results[2].failure == "slow");
  CHECK(asked->load() == 2);
}

TEST_CASE_FIXTURE(mock_names, "name_query: a name gives its addresses") {
  query.find("known", 30s, note());
  CHECK(query.is_pending());
  context.run();
  CHECK_FALSE(query.is_pending());
  REQUIRE(results.size() == 1);
  const auto found = results[0].endpoints(80);
  REQUIRE(found.size() == 1);
  CHECK(found[0].address().to_string() == "127.0.0.7");
  CHECK(found[0].port() == 80);
}

TEST_CASE_FIXTURE(mock_names, "name_query: an IP address needs no resolver and no time") {
  query.find("::1", 0s, note());
  CHECK(results.empty());
  context.run();
  REQUIRE(results.size() == 1);
  REQUIRE(results[0].addresses.size() == 1);
  CHECK(results[0].addresses[0].to_string() == "::1");
  CHECK(asked->load() == 0);
}

TEST_CASE_FIXTURE(mock_names, "name_query: the deadline ends a lookup that hangs, once") {
  query.find("slow", 10ms, note());
  context.run();
  release();
  context.restart();
  context.run();
  REQUIRE(results.size() == 1);
  CHECK(results[0].timed_out);
  CHECK(results[0].addresses.empty());
}

TEST_CASE_FIXTURE(mock_names, "name_query: cancel drops an answer that has arrived") {
  query.find("slow", 30s, note());
  release();
  query.cancel();
  CHECK_FALSE(query.is_pending());
  context.run();
  CHECK(results.empty());
}

TEST_CASE_FIXTURE(mock_names, "name_query: a new lookup replaces the pending one") {
  query.find("slow", 30s, note());
  query.find("first", 30s, [this](const auto&) { query.find("second", 30s, note()); });
  release();
  context.run();
  REQUIRE(results.size() == 1);
  CHECK(results[0].failure == "second");
}

TEST_CASE_FIXTURE(
  mock_names, "name_query: its context may end while the resolver hangs") {
  auto watch = std::weak_ptr<name_query>{};
  {
    auto short_lived = boost::asio::io_context{};
    const auto owned = std::make_shared<name_query>(short_lived, lookup);
    owned->find("slow", 30s, [owned, tell = note()](const auto& x) { tell(x); });
    watch = owned;
  }
  CHECK(watch.expired());
  release();
  CHECK(results.empty());
}

} // namespace
} // namespace troupe::actors
