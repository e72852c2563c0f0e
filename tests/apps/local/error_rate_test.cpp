#include "apps/local/error_rate.hpp"

#include <string>

#include <doctest/doctest.h>

namespace troupe::apps {

TEST_CASE("error_rate: errors of the app and of the caller do not count") {
  auto stats = monitor::v1::StatsQuery::Reply{};
  const auto add = [&](const std::string& name, const std::string& labels, double count) {
    auto& row = *stats.add_rows();
    row.set_name("troupe_router_provider_" + name);
    row.set_labels(labels);
    row.set_value(count);
  };
  add("calls_total", "method=Buy,service=Shop", 90);
  add("refusals_total", "method=Buy,service=Shop", 10);
  add("errors_total", "code=app_failed,method=Buy,service=Shop", 30);
  add("errors_total", "code=internal,method=Buy,service=Shop", 5);
  const auto counts = counts_of(stats);
  CHECK(counts.calls == 100);
  CHECK(counts.faults == 5);
  CHECK(counts.error_rate() == 0.05);
}

TEST_CASE("error_rate: a program is worse if clearly more calls fail than before") {
  CHECK_FALSE(is_worse({1'000, 10}, {1'000, 0}, true));
  CHECK(is_worse({1'000, 11}, {1'000, 0}, false));
  CHECK_FALSE(is_worse({1'000, 50}, {1'000, 45}, true)); // It was no better before.
  CHECK_FALSE(is_worse({50, 5}, {0, 0}, false));         // Too early to say.
  CHECK(is_worse({50, 5}, {0, 0}, true));
  CHECK_FALSE(is_worse({1, 1}, {0, 0}, true));
}

} // namespace troupe::apps
