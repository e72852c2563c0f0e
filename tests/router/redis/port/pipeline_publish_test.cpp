#include "tests/router/redis/port/pipeline_fixture.hpp"
#include "tests/router/redis/pubsub/hub_fixture.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;
using namespace troupe::test;

namespace {

/// A connection that writes and publishes, and a subscriber of the channel `c`.
struct publishing_fixture : hub_fixture, pipeline_fixture {
  publishing_fixture() {
    config.overlap = overlap_mode::all;
    connect();
    REQUIRE(subscriber.send("SUBSCRIBE c") == "*3 $9 subscribe $1 c :1 ");
  }

  void connect() {
    restart({.hub = &hub, .wake = [] {}});
  }

  /// Answers a request as the port does, which resumes only a pipeline that is not drained.
  void acknowledge(std::size_t index) {
    auto outcome = data_outcome{};
    outcome.reply = "+OK\r\n";
    pipeline.ended(out.requests.at(index).ticket, std::move(outcome), out);
    if (!pipeline.is_drained())
      pipeline.resume(environment(), out);
  }

  /// Answers all requests, and returns how many round trips that takes.
  int round_trips() {
    auto result = 0;
    for (auto done = std::size_t{0}; done < request_count(); ++result)
      for (const auto end = request_count(); done < end; ++done)
        acknowledge(done);
    return result;
  }

  static std::string message(char text) {
    return std::string{"*3 $7 message $1 c $1 "} + text + " ";
  }

  test_connection subscriber{hub};
};

} // namespace

TEST_CASE_FIXTURE(publishing_fixture, "redis publish: it does not end a pipeline") {
  auto expected_count = 1;
  SUBCASE("if all commands may overlap") {}
  SUBCASE("but by default, no write passes it") {
    config.overlap = resp_pipeline_config{}.overlap;
    connect();
    expected_count = 30;
  }
  auto commands = std::string{};
  auto replies = std::string{};
  auto messages = std::string{};
  for (auto x = 'A'; x < 'A' + 30; ++x) {
    commands += std::string{"LPUSH q v\nPUBLISH c "} + x + "\n";
    replies += "+OK\r\n:1\r\n";
    messages += message(x);
  }
  receive(commands);
  CHECK(round_trips() == expected_count);
  CHECK(pipeline.take_replies() == replies);
  CHECK(subscriber.received() == messages);
  CHECK(pipeline.is_idle());
}

TEST_CASE_FIXTURE(publishing_fixture, "redis publish: it waits for all earlier writes") {
  receive("INCR k\nPUBLISH c 1\nPING\nINCR k\nPUBLISH c 2\nINCR k\nPUBLISH c 3\n");
  REQUIRE(request_count() == 3);
  acknowledge(1);
  CHECK(subscriber.received().empty());
  CHECK(pipeline.take_replies().empty());
  acknowledge(0);
  CHECK(subscriber.received() == message('1') + message('2'));
  CHECK(pipeline.take_replies() == "+OK\r\n:1\r\n+PONG\r\n+OK\r\n:1\r\n");
  acknowledge(2);
  CHECK(subscriber.received() == message('3'));
}

TEST_CASE_FIXTURE(
  publishing_fixture, "redis publish: a subscriber's writes wait for it") {
  receive("HELLO 3\nSUBSCRIBE own\nINCR k\nPUBLISH c 1\nINCR k\n");
  CHECK(round_trips() == 2);
}

TEST_CASE_FIXTURE(publishing_fixture, "redis publish: commands that wait for it go on") {
  receive("CLIENT REPLY OFF\nINCR k\nPUBLISH c 1\nCLIENT REPLY ON\nPUBLISH c 2\nQUIT\n");
  CHECK(round_trips() == 1);
  CHECK(subscriber.received() == message('1') + message('2'));
  CHECK(pipeline.take_replies() == "+OK\r\n:1\r\n+OK\r\n");
  CHECK(pipeline.finished());
}

TEST_CASE_FIXTURE(publishing_fixture, "redis publish: it outlasts its client") {
  receive("INCR k\nPUBLISH c 1\nINCR k\n");
  pipeline.abandon();
  CHECK(subscriber.received().empty());
  pipeline.publish_abandoned();
  CHECK(subscriber.received() == message('1'));
}

TEST_CASE_FIXTURE(publishing_fixture, "redis publish: waiting messages are bounded") {
  config.in_flight_bytes_max = byte_size{1'000};
  connect();
  receive("INCR k\nPUBLISH c " + std::string(1'000, 'x') + "\nINCR k\n");
  CHECK(request_count() == 1);
  CHECK(round_trips() == 2);
}
