#include "router/redis/port/cross_slots.hpp"
#include "tests/router/redis/port/served_fixture.hpp"

#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;
using namespace troupe::test;

namespace {

struct advised_fixture : served_fixture {
  advised_fixture() {
    advisor.recommend(6455);
    restart({.cross_slots = &advisor});
  }

  std::vector<std::string> logged;
  log_sink sink{
    {},
    [] { return wall_point{}; },
    [this](std::string_view x) { logged.emplace_back(x); }};
  metrics_registry metrics;
  cross_slot_advisor advisor{
    {&sink, "n1", "redis"}, metrics.make_counter("troupe_errors_total", "Errors.")};
};

} // namespace

TEST_CASE_FIXTURE(
  advised_fixture, "cross_slots: a transaction fails at its second slot, and at EXEC") {
  const auto refusal = talk("RENAME a b");
  CHECK(refusal.find("port 6455") != std::string::npos);
  CHECK(
    talk("MULTI,INCR a,INCR b,INCR c,EXEC")
    == "+OK\r\n+QUEUED\r\n" + refusal + "+QUEUED\r\n" + refusal);
  CHECK(request_count() == 0);
  CHECK(talk("MULTI,INCR b,EXEC").ends_with("*1\r\n:1\r\n"));
  CHECK(logged.size() == 1);
}

TEST_CASE_FIXTURE(
  advised_fixture, "cross_slots: a cluster client is neither sent away nor logged") {
  restart({.is_cluster_port = true, .cross_slots = &advisor});
  CHECK(
    talk("MULTI,INCR a,INCR b,EXEC")
    == "+OK\r\n+QUEUED\r\n+QUEUED\r\n-CROSSSLOT Keys in request don't hash to the same slot; "
       "give the keys the same {tag}\r\n");
  CHECK(logged.empty());
}

TEST_CASE_FIXTURE(
  advised_fixture, "cross_slots: the log names few clients, and each seldom") {
  auto x = client_state{};
  for (auto i = 0; i < 100; ++i) {
    x.peer = "10.0.0.1:" + std::to_string(i);
    advisor.report(x, "rename");
  }
  CHECK(logged.size() == 1);
  for (auto i = 0; i < 100; ++i) {
    x.library = std::to_string(i);
    advisor.report(x, "rename");
  }
  CHECK(logged.size() == cross_slot_advisor::clients_max);
  x.active_at += cross_slot_advisor::quiet_time;
  advisor.report(x, "rename");
  CHECK(logged.size() == cross_slot_advisor::clients_max + 1);
}
