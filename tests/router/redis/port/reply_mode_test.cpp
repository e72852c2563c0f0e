#include "tests/router/redis/port/served_fixture.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::test;

TEST_CASE_FIXTURE(served_fixture, "client reply: OFF drops only later replies") {
  CHECK(
    talk("INCR a,CLIENT REPLY OFF,INCR a,GET a,NOSUCH,CLIENT REPLY SKIP,PING,PING,"
         "CLIENT REPLY ON,INCR a")
    == ":1\r\n+OK\r\n:3\r\n");
  CHECK(talk("CLIENT REPLY OFF,RESET,PING") == "+RESET\r\n+PONG\r\n");
}

TEST_CASE_FIXTURE(
  served_fixture, "client reply: SKIP drops one reply, however it is made") {
  config.limits.bulk_max = {4};
  restart();
  const auto in_batch = std::string{"*2\r\n$3\r\nGET\r\n$1\r\nz\r\n"};
  for (const std::string command :
       {"PING,", "SELECT 0,", "MGET a b,", "WATCH a,", "RESET,", "*1\r\n$5\r\nlarge\r\n",
        in_batch.c_str()}) {
    CAPTURE(command);
    auto input = "SET a 1,CLIENT REPLY SKIP," + command;
    input += in_batch;
    CHECK(talk(input) == "+OK\r\n$-1\r\n");
  }
}

TEST_CASE_FIXTURE(served_fixture, "client reply: the reply to EXEC stays whole") {
  CHECK(talk("MULTI,CLIENT REPLY OFF,PING,EXEC")
          .ends_with("*2\r\n-ERR Command not allowed inside a transaction\r\n+PONG\r\n"));
}
