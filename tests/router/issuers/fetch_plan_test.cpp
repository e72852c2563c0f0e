#include "router/issuers/fetch_plan.hpp"

#include <chrono>
#include <string>

#include <doctest/doctest.h>

namespace troupe::router {
namespace {

using namespace std::chrono_literals;

struct plan_fixture {
  plan_fixture() { plan.sources_are({login}); }

  /// Fetches when it is due, and returns how long that was from now.
  duration fetch(const std::string& problem = "") {
    const auto before = now;
    now = plan.next_due(now).value();
    if (now > before)
      CHECK_FALSE(plan.take(now - 1ms));
    plan.ended(plan.take(now).value().url, problem, now);
    return now - before;
  }

  const key_source login{"login", "https://a", "https://a/keys"};
  fetch_plan plan{cluster::token_config{.keys_interval = 5min, .keys_pause = 5s}};
  time_point now{};
};

TEST_CASE_FIXTURE(
  plan_fixture, "fetch_plan: a source is due at once, then at each interval") {
  CHECK(fetch() == 0s);
  CHECK(fetch() == 5min);
  plan.sources_are({login});
  CHECK(fetch() == 5min);
  plan.sources_are({});
  CHECK_FALSE(plan.next_due(now));
}

TEST_CASE_FIXTURE(
  plan_fixture, "fetch_plan: many unknown keys cause one fetch per pause") {
  fetch();
  CHECK(plan.key_missed(login.url));
  CHECK_FALSE(plan.key_missed(login.url));
  CHECK_FALSE(plan.key_missed("https://other"));
  CHECK(fetch() == 5s);
  now += 1min;
  CHECK(plan.key_missed(login.url));
  CHECK(fetch() == 0s);
  CHECK(fetch() == 5min);
}

TEST_CASE_FIXTURE(
  plan_fixture, "fetch_plan: a key missed during a fetch causes another") {
  REQUIRE(plan.take(now));
  plan.key_missed(login.url);
  plan.ended(login.url, "", now);
  CHECK(fetch() == 5s);
}

TEST_CASE_FIXTURE(
  plan_fixture, "fetch_plan: failures back off, and the third one alerts") {
  fetch("down");
  CHECK(fetch("down") == 5s);
  CHECK(plan.failures().empty());
  CHECK(fetch("still down") == 10s);
  REQUIRE(plan.failures().size() == 1);
  CHECK(plan.failures()[0].problem == "still down");
  for (auto i = 0; i < 100; ++i)
    CHECK(fetch("down") <= 1min);
  CHECK(fetch() == 1min);
  CHECK(plan.failures().empty());
}

TEST_CASE_FIXTURE(plan_fixture, "fetch_plan: a busy source does not starve another") {
  plan.sources_are({login, {"other", "https://b", "https://b/keys"}});
  fetch();
  now += 1min;
  plan.key_missed(login.url);
  CHECK(plan.take(now).value().name == "other");
}

} // namespace
} // namespace troupe::router
