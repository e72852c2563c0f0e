#include "router/address/recent_connections.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
namespace {

using namespace std::chrono_literals;

constexpr auto morning = time_point{8h};

std::vector<client_connection> from_port(int client_port) {
  return {{443, "10.0.0.5", static_cast<std::uint16_t>(client_port)}};
}

TEST_CASE("recent_connections: each of a browser's connections is shared at once") {
  auto recent = recent_connections{};
  CHECK(!recent.share(morning).has_value());
  auto ports = std::string{};
  for (auto port = 1; port <= 6; ++port) {
    recent.accepted(from_port(port), morning);
    ports.insert(0, " " + std::to_string(port));
    CHECK(recent.share(morning).value_or("none") == "443 10.0.0.5" + ports);
  }
  CHECK(recent.due() == time_point::max());
}

TEST_CASE("recent_connections: one stays until a later list has been shared") {
  auto recent = recent_connections{};
  recent.accepted(from_port(1), morning);
  recent.accepted(from_port(2), morning + 2ms);
  recent.listed(morning + 1ms);
  CHECK(recent.share(morning + 3ms).value_or("none") == "443 10.0.0.5 2");
  recent.listed(morning + 1s);
  CHECK(recent.share(morning + 1s).value_or("none").empty());
  recent.listed(morning + 2s);
  CHECK(!recent.share(morning + 2s).has_value());
}

TEST_CASE("recent_connections: a flood costs few messages, which have the newest") {
  auto recent = recent_connections{};
  auto count = 0;
  auto bytes = std::size_t{0};
  auto now = morning;
  for (auto port = 10'000; port < 60'000; ++port, now += 20us) {
    recent.accepted(from_port(port), now);
    if (const auto text = recent.share(now)) {
      CHECK(read_connections(*text).front() == from_port(port).front());
      ++count;
      bytes += text->size();
    }
  }
  CHECK(count < 220);
  CHECK(bytes < 75'000);
  REQUIRE(recent.due() < now + 100ms);
  CHECK(recent.share(recent.due()).value_or("").starts_with("443 10.0.0.5 59999 "));
}

} // namespace
} // namespace troupe::router
