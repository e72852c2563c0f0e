/// One node for tests of `pubsub_client`: a hub, a clock, and connections.
#pragma once

#include "router/redis/protocol/inline_request.hpp"
#include "router/redis/pubsub/client.hpp"
#include "router/redis/pubsub/hub.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {

using namespace troupe::router::redis;

class hand_set_clock final : public actors::node_clock {
public:
  [[nodiscard]] time_point now() const override { return time_point{passed}; }
  [[nodiscard]] wall_point wall_time() const override { return wall_point{passed}; }
  void schedule(caf::strong_actor_ptr, duration, caf::message) override {
    FAIL("only the actor has timers");
  }

  duration passed{};
};

struct hub_fixture {
  hand_set_clock clock;
  metrics_registry metrics;
  pubsub_hub hub{{}, node_id{uuid{0, 1}}, incarnation{1}, clock, metrics};
};

struct test_connection {
  explicit test_connection(pubsub_hub& hub) : client{hub, [this] { is_woken = true; }} {}

  bool is_woken = false;
  pubsub_caller by;
  pubsub_client::output out;
  pubsub_client client;

  void poll() {
    while (std::exchange(is_woken, false))
      client.poll(by, std::size_t{1} << 20U, out);
  }

  /// Returns what the client has received since the last call, with spaces for line breaks.
  std::string received() {
    poll();
    auto result = std::exchange(out.replies, {});
    std::erase(result, '\r');
    std::ranges::replace(result, '\n', ' ');
    return result;
  }

  std::string send(std::string line) {
    auto words = std::vector<std::string_view>{};
    REQUIRE(split_inline(line, words));
    const auto* spec = look_up_command(words).spec;
    REQUIRE((spec != nullptr && is_pubsub_command(*spec)));
    client.execute(*spec, words, by, out);
    return received();
  }
};

} // namespace troupe::router
