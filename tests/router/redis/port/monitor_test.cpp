#include "tests/router/redis/port/served_fixture.hpp"
#include "tests/router/redis/pubsub/hub_fixture.hpp"

#include <algorithm>
#include <string>
#include <string_view>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;
using namespace troupe::test;

namespace {

/// Two connections to a node. Each key is the name of its owner.
struct monitor_fixture : hub_fixture {
  monitor_fixture() {
    for (auto* x : {&monitor, &client}) {
      x->databases = &x->directory;
      x->login = &by_name;
      REQUIRE(
        x->directory.replace(*database_list::parse("set 1 shop\nkey tenant shop\n"), 1));
      x->restart({.hub = &hub, .wake = [] {}});
      x->talk("AUTH app");
    }
    REQUIRE(monitor.talk("MONITOR") == "+OK\r\n");
  }

  /// Returns the new lines in the form that `talk` takes.
  std::string shown() {
    monitor.pipeline.woken();
    auto result = monitor.talk("");
    for (auto at = result.find('+'); at != std::string::npos; at = result.find('+', at))
      result.erase(at, result.find('"', at) - at);
    std::erase_if(result, [](char x) { return x == '"' || x == '\r'; });
    std::ranges::replace(result, '\n', ',');
    return result;
  }

  key_check by_name = [](std::string_view key, std::string_view) {
    return actors::client_identity{
      key == "viewer" ? actors::key_role::viewer : actors::key_role::app,
      std::string{key},
      actors::rights_list::parse("narrow read=a*\nreader read=*\n")->of(key)};
  };
  served_fixture monitor;
  served_fixture client;
};

} // namespace

TEST_CASE_FIXTURE(monitor_fixture, "redis monitor: each executed command appears once") {
  client.talk("*2\r\n$4\r\nINCR\r\n$1\r\na\r\nSELECT 1,NOSUCH,CONFIG GET x,"
              "MULTI,DEL a,DISCARD,MULTI,GET a,EXEC");
  CHECK(shown() == "INCR a,SELECT 1,MULTI,DISCARD,MULTI,GET a,EXEC,");
  CHECK(hub.is_monitored(0));
  CHECK(monitor.talk("RESET") == "+RESET\r\n");
  CHECK_FALSE(hub.is_monitored(0));
}

TEST_CASE_FIXTURE(monitor_fixture, "redis monitor: it sees no secrets") {
  client.talk("AUTH app,HELLO 4 AUTH a b SETNAME c,CALL a b c");
  CHECK(
    shown()
    == "AUTH (redacted),HELLO 4 AUTH (redacted) (redacted) SETNAME c,CALL a b (redacted),");
}

TEST_CASE_FIXTURE(monitor_fixture, "redis monitor: clients cannot use its channel") {
  CHECK(client.talk("SPUBLISH " + monitor_topic(0).name + " x") == ":0\r\n");
  CHECK(shown() == R"(SPUBLISH \x01\x02\x03 x,)");
  CHECK(client.talk("SSUBSCRIBE " + monitor_topic(0).name).starts_with("-ERR this"));
}

TEST_CASE_FIXTURE(monitor_fixture, "redis monitor: it sees no other set") {
  client.talk("RESET,HELLO 2 SETNAME a,HELLO 2 AUTH default tenant SETNAME a,SET a 1");
  CHECK(client.talk("MONITOR,ACL WHOAMI") == "+OK\r\n" + bulk_reply("tenant"));
  CHECK(shown().empty());
}

TEST_CASE_FIXTURE(monitor_fixture, "redis monitor: it needs the right to all keys") {
  CHECK(client.talk("AUTH narrow,MONITOR").starts_with("+OK\r\n-NOPERM"));
  CHECK(client.talk("AUTH viewer,MONITOR").starts_with("+OK\r\n-NOPERM"));
  CHECK(client.talk("AUTH reader,MONITOR") == "+OK\r\n+OK\r\n");
}

TEST_CASE_FIXTURE(
  monitor_fixture, "redis monitor: it is closed when it loses its access") {
  SUBCASE("other rights") { monitor.talk("AUTH narrow"); }
  SUBCASE("another set") { monitor.talk("AUTH tenant"); }
  client.talk("SET b 1");
  CHECK(shown().empty());
  CHECK(monitor.out.closes);
}

TEST_CASE_FIXTURE(monitor_fixture, "redis monitor: lines and their queue are bounded") {
  const auto request
    = "*2\r\n" + bulk_reply("ECHO") + bulk_reply(std::string(70'000, 'x'));
  client.talk(request);
  CHECK(shown() == "ECHO " + std::string(65'532, 'x') + " (truncated),");
  hub.use([](pubsub_hub::access in) {
    for (auto i = 0; i < 33; ++i)
      in.core.show(0, std::string(mib(1).bytes, 'x'), in.out);
  });
  CHECK(shown().empty());
  CHECK(monitor.out.closes);
}
