#include "router/balance/retry_budget.hpp"

#include <chrono>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace std::chrono_literals;

namespace {

int retries_at(retry_budget& x, time_point now) {
  auto result = 0;
  while (x.take(now))
    ++result;
  return result;
}

} // namespace

TEST_CASE("retry_budget: three retries in each second need no requests") {
  auto x = retry_budget{{}};
  const auto start = time_point{};
  CHECK(retries_at(x, start) == 3);
  CHECK(!x.allows(start + 999ms));
  CHECK(x.allows(start + 1s));
  CHECK(retries_at(x, start + 1s) == 3);
  CHECK(retries_at(x, start + 10s) == 3);
}

TEST_CASE("retry_budget: a fifth of the requests may be repeated, and some are saved") {
  auto x = retry_budget{{.per_second = 0}};
  for (auto i = 0; i < 50; ++i)
    x.request_sent();
  CHECK(retries_at(x, {}) == 10);
  for (auto i = 0; i < 10'000; ++i)
    x.request_sent();
  CHECK(retries_at(x, {}) == 100);
}

TEST_CASE("retry_budget: a share outside of its range is refused") {
  const auto wrong = validate_config(retry_budget_config{.ratio = -1});
  CHECK(wrong == ec::invalid_config);
  CHECK(render(wrong).find("retries.ratio") != std::string::npos);
}
