#include "router/redis/port/command_stats.hpp"

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;

TEST_CASE("resp_tally: the metrics get each command and each latency once") {
  auto registry = metrics_registry{};
  const auto metrics = resp_metrics{registry};
  auto tally = resp_tally{metrics};
  auto one_by_one = histogram{};
  for (const auto took : {5, 5, 5, 900, 5, 0, 0}) {
    ++tally.commands;
    tally.write_latency.add(duration{took});
    one_by_one.record(duration{took});
  }
  tally.publish();
  tally.publish();
  CHECK(metrics.commands.value() == 7);
  CHECK(metrics.write_latency.snapshot() == one_by_one.snapshot());
  CHECK(metrics.write_latency.snapshot().sum() == 920);
  CHECK(metrics.read_latency.snapshot().count() == 0);
}
