#include "tests/router/redis/port/pipeline_fixture.hpp"

#include <doctest/doctest.h>

namespace troupe::router {

using namespace troupe::router::redis;

using test::pipeline_fixture;

TEST_CASE_FIXTURE(pipeline_fixture, "resp_pipeline: CALL asks for a call of a service") {
  CHECK(ask(R"(CALL hello.Greeter Greet '{"name": "x"}')").empty());
  REQUIRE(out.calls.size() == 1);
  CHECK(out.calls[0].service == "hello.Greeter");
  CHECK(out.calls[0].method == "Greet");
  CHECK(out.calls[0].json == R"({"name": "x"})");
  answer(out.calls[0].ticket, bulk_reply("{}"));
  CHECK(pipeline.take_replies() == "$2\r\n{}\r\n");
  ask("CALL hello.Greeter Greet");
  REQUIRE(out.calls.size() == 2);
  CHECK(out.calls[1].json == "{}");
}

TEST_CASE_FIXTURE(
  pipeline_fixture, "resp_pipeline: a CALL is executed between its neighbours") {
  receive("SET a 1\r\nCALL hello.Greeter Greet\r\nGET a\r\nPING\r\n");
  REQUIRE(request_count() == 1);
  CHECK(out.calls.empty());
  answer(out.requests[0].ticket, simple_reply("OK"));
  REQUIRE(out.calls.size() == 1);
  CHECK(request_count() == 1);
  answer(out.calls[0].ticket, bulk_reply("{}"));
  REQUIRE(request_count() == 2);
  answer(out.requests[1].ticket, bulk_reply("1"));
  CHECK(pipeline.take_replies() == "+OK\r\n$2\r\n{}\r\n$1\r\n1\r\n+PONG\r\n");
}

TEST_CASE_FIXTURE(pipeline_fixture, "resp_pipeline: JSON in several words is refused") {
  CHECK(ask(R"(CALL hello.Greeter Greet {"name": "x"})").starts_with("-ERR "));
  CHECK(out.calls.empty());
}

} // namespace troupe::router
