#include "router/front/routes/server_names.hpp"

#include <chrono>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

using namespace std::chrono_literals;
using host_list = std::vector<std::string>;

struct one_name {
  one_name() {
    group.servers.push_back({.address = {"app", 80}, .weight = 3});
    names.groups_are({{"a", group}});
    REQUIRE(names.answered("app", {{"10.0.0.1"}}, begin));
  }

  [[nodiscard]] host_list servers() const {
    auto result = host_list{};
    for (const auto& x : names.resolved(group).servers)
      result.push_back(x.name() + " at " + (x.is_unusable ? "none" : x.ip));
    return result;
  }

  time_point begin{1h};
  group_config group;
  server_names names;
};

TEST_CASE_FIXTURE(one_name, "server_names: each address is a server, in a stable order") {
  CHECK(servers() == host_list{"app:80 at 10.0.0.1"});
  CHECK(names.answered("app", {{"10.0.0.2", "10.0.0.1", "10.0.0.2"}}, begin));
  CHECK_FALSE(names.answered("app", {{"10.0.0.1", "10.0.0.2"}}, begin));
  CHECK(
    servers() == host_list{"app:80/10.0.0.1 at 10.0.0.1", "app:80/10.0.0.2 at 10.0.0.2"});
  CHECK(names.resolved(group).servers[1].weight == 3);
}

TEST_CASE_FIXTURE(one_name, "server_names: the shortest interval of the groups applies") {
  CHECK(names.take_due(begin + 29s).empty());
  auto other = group;
  other.lookup_interval = 10s;
  names.groups_are({{"a", group}, {"b", other}, {"c", group}});
  CHECK(names.take_due(begin + 9s).empty());
  CHECK(names.take_due(begin + 10s) == host_list{"app"});
  CHECK(names.take_due(begin + 1h).empty()); // It is pending.
}

TEST_CASE_FIXTURE(one_name, "server_names: a failure brings one look-up forward") {
  names.failed("app");
  CHECK(names.take_due(begin + 1s).empty());
  CHECK(names.take_due(begin + 2s) == host_list{"app"});
  names.answered("app", {{"10.0.0.1"}}, begin + 2s);
  CHECK(names.take_due(begin + 20s).empty());
}

TEST_CASE_FIXTURE(one_name, "server_names: only a definite answer takes addresses away") {
  CHECK_FALSE(names.answered("app", {.failure = "silence", .is_temporary = true}, begin));
  CHECK(servers() == host_list{"app:80 at 10.0.0.1"});
  CHECK(names.failures().at("app") == "silence");
  CHECK(names.answered("app", {.failure = "unknown"}, begin));
  CHECK(servers() == host_list{"app:80 at none"});
  CHECK(names.take_due(begin + 2s) == host_list{"app"});
  names.groups_are({});
  CHECK_FALSE(names.answered("app", {.failure = "late"}, begin));
  CHECK(names.failures().empty());
}

TEST_CASE_FIXTURE(one_name, "server_names: IP addresses and sockets are not looked up") {
  group.servers = {{.address = {"10.0.0.1", 80}}, {.address = {"unix:/a", 0}}};
  names.groups_are({{"a", group}});
  names.answered("10.0.0.1", {.addresses = {"10.0.0.1"}, .is_fixed = true}, begin);
  names.failed("10.0.0.1");
  CHECK(names.take_due(begin + 1h).empty());
  CHECK(servers() == host_list{"10.0.0.1:80 at 10.0.0.1", "unix:/a at "});
}

TEST_CASE_FIXTURE(one_name, "server_names: the look-ups at a time are limited") {
  while (group.servers.size() <= server_names::lookups_max)
    group.servers.push_back(
      {.address = {"s" + std::to_string(group.servers.size()), 80}});
  names.groups_are({{"a", group}});
  CHECK(names.take_due(begin + 1h).size() == server_names::lookups_max);
  CHECK(names.take_due(begin + 1h).empty());
  names.answered("app", {{"10.0.0.1"}}, begin + 1h);
  CHECK(names.take_due(begin + 1h).size() == 1);
}

} // namespace
} // namespace troupe::router
