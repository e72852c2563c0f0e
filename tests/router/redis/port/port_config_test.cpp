#include "router/data/sessions.hpp"
#include "router/redis/port/port_config.hpp"

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::router::redis;

namespace {

using namespace std::chrono_literals;

TEST_CASE("resp_port_config: the defaults are valid") {
  CHECK(!resp_port_config{}.validate());
}

TEST_CASE("resp_port_config: names the key whose value is out of range") {
  using change = std::function<void(resp_port_config&)>;
  const auto changes = std::vector<std::pair<std::string, change>>{
    {"resp.deadline", [](auto& x) { x.deadline = 99ms; }},
    {"resp.command_deadline", [](auto& x) { x.command_deadline = 99ms; }},
    {"resp.clients_max", [](auto& x) { x.clients_max = 0; }},
    {"resp.unread_max", [](auto& x) { x.unread_max = kib(63); }},
    {"resp.keepalive", [](auto& x) { x.keepalive = 0ms; }},
    {"resp.read_lag_max", [](auto& x) { x.read_lag_max = 25h; }},
    {"resp.slave_port_offset", [](auto& x) { x.slave_port_offset = 60'000; }},
  };
  for (const auto& [key, apply] : changes) {
    auto config = resp_port_config{};
    apply(config);
    const auto failure = config.validate();
    REQUIRE(failure);
    CHECK(sentence_of(failure).find(key) != std::string::npos);
  }
}

} // namespace
} // namespace troupe::router
