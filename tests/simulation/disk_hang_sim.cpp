/// A node whose disk hangs says so, whichever call it is that does not return.
#include "actors/parts/alerts.hpp"
#include "tests/simulation/node_cluster.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::test {

TEST_CASE("nodes: a write or a sync of the log that hangs raises disk_hangs") {
  using namespace std::chrono_literals;
  auto nodes = node_cluster{
    {.seed = 1,
     .node_count = 3,
     .services = [](std::size_t) { return std::vector<router::service_definition>{}; },
     .configure = [](config_set&) {}}};
  nodes.start();
  nodes.run_for(5s);
  auto& node = nodes.at(0);
  const auto hangs = [&node] {
    const auto all = node.find<std::shared_ptr<parts::alerts>>()->list();
    return std::ranges::count(all, "disk_hangs", &parts::alert::condition) > 0;
  };
  REQUIRE(!hangs());
  SUBCASE("a write") { node.pace().writes_stalled_until = nodes.engine().now() + 1h; }
  SUBCASE("a sync") { node.pace().stalled_until = nodes.engine().now() + 1h; }
  nodes.at(2).crash(lab::crash_kind::process); // The others have votes and events to log.
  CHECK(nodes.run_until(60s, hangs));
  node.pace() = {};
  CHECK(nodes.run_until(60s, [&] { return !hangs(); }));
}

} // namespace troupe::test
