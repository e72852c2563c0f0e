/// Commands that begin and do not end.
#include "tests/router/redis/port/pipeline_fixture.hpp"

#include <doctest/doctest.h>

namespace troupe::router {
namespace {

using troupe::test::pipeline_fixture;

TEST_CASE_FIXTURE(
  pipeline_fixture, "resp_pipeline: half a command is named until its rest has come") {
  CHECK_FALSE(pipeline.unfinished_command());
  receive("PING\r\n*2\r\n$4\r\nPI");
  const auto first = pipeline.unfinished_command();
  REQUIRE(first);
  receive("NG\r\n$1\r\n");
  CHECK(pipeline.unfinished_command() == first);
  receive("x\r\n");
  CHECK_FALSE(pipeline.unfinished_command());
  receive("P");
  REQUIRE(pipeline.unfinished_command());
  CHECK(pipeline.unfinished_command() != first);
  receive("ING\r\n");
  CHECK_FALSE(pipeline.unfinished_command());
}

TEST_CASE_FIXTURE(
  pipeline_fixture, "resp_pipeline: who is not read owes no rest of a command") {
  config.in_flight_max = 1;
  restart();
  receive("GET b\r\nGET");
  CHECK_FALSE(pipeline.unfinished_command());
  answer(1, ":1\r\n");
  CHECK(pipeline.unfinished_command());
}

TEST_CASE_FIXTURE(
  pipeline_fixture, "resp_pipeline: a command that is given up is answered in its turn") {
  receive("GET b\r\nGET");
  pipeline.give_up_command();
  CHECK_FALSE(pipeline.unfinished_command());
  CHECK_FALSE(pipeline.wants_input());
  CHECK_FALSE(pipeline.finished());
  answer(1, ":1\r\n");
  CHECK(
    pipeline.take_replies()
    == ":1\r\n-ERR Protocol error: the command or login was not complete within "
       "resp.command_deadline\r\n");
  CHECK(pipeline.finished());
}

TEST_CASE_FIXTURE(
  pipeline_fixture,
  "resp_pipeline: one that is stopped answers what has come, and ends") {
  receive("GET b\r\nPING\r\n");
  pipeline.stop();
  pipeline.resume({view, info}, out);
  CHECK_FALSE(pipeline.wants_input());
  CHECK_FALSE(pipeline.finished());
  answer(1, ":1\r\n");
  CHECK(pipeline.take_replies() == ":1\r\n+PONG\r\n");
  CHECK(pipeline.finished());
}

TEST_CASE_FIXTURE(
  pipeline_fixture,
  "resp_pipeline: one that is stopped executes the command begun, no more") {
  receive("PING\r\nECHO begun");
  pipeline.stop();
  pipeline.resume({view, info}, out);
  CHECK(pipeline.wants_input());
  receive("\r\nPING\r\nPING\r\n");
  CHECK(pipeline.take_replies() == "+PONG\r\n$5\r\nbegun\r\n");
  CHECK(pipeline.finished());
}

} // namespace
} // namespace troupe::router
