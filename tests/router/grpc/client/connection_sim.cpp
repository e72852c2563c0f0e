#include "tests/router/grpc/client/connection_world.hpp"

#include <map>

#include <doctest/doctest.h>

namespace troupe::router::test {
using namespace troupe::router::grpc;

namespace {

TEST_CASE("grpc_session: each call ends once, and is not executed only if that is true") {
  auto counts = std::map<outcome, int>{};
  for (auto seed = 1U; seed <= 2'000; ++seed) {
    CAPTURE(seed);
    auto random = random_source{seed};
    auto world = connection_world{random, false};
    const auto server_dies = seed % 2 == 0;
    world.run(server_dies);
    for (const auto& x : world.calls) {
      const auto& result = x.call->result().value();
      if (result.why == ec::cancelled)
        continue;
      REQUIRE(x.endings == 1);
      ++counts[result.why ? result.failure : outcome::answered];
      if (!result.why)
        REQUIRE(
          x.messages
          == std::vector(x.call->streams ? 3U : 1U, x.call->body.substr(prefix_bytes)));
      else if (result.failure == outcome::not_executed)
        REQUIRE_FALSE(world.executed.contains(x.call->body));
      else
        REQUIRE(server_dies);
    }
  }
  for (const auto x : {outcome::answered, outcome::not_executed, outcome::abandoned})
    CHECK(counts[x] > 100);
}

} // namespace
} // namespace troupe::router::test
