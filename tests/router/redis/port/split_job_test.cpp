#include "tests/router/redis/port/served_fixture.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::test;

TEST_CASE_FIXTURE(served_fixture, "split_job: the reply is that of one Redis") {
  CHECK(talk("MSET a 1 b 2 {a}x 3 a 4") == "+OK\r\n");
  CHECK(request_count() == 2);
  CHECK(talk("MGET a c b {a}x") == "*4\r\n$1\r\n4\r\n$-1\r\n$1\r\n2\r\n$1\r\n3\r\n");
  CHECK(
    talk("EXISTS a a b c,TOUCH a b c,DEL a c,UNLINK a b") == ":3\r\n:2\r\n:1\r\n:1\r\n");
  CHECK(talk("HELLO 3,MGET a b").ends_with("*2\r\n_\r\n_\r\n"));
}

TEST_CASE_FIXTURE(served_fixture, "split_job: a cluster client gets CROSSSLOT") {
  CHECK(talk("CLUSTER SLOTS,MGET a b")
          .ends_with("the same slot; give the keys the same {tag}\r\n"));
}

TEST_CASE_FIXTURE(served_fixture, "split_job: it runs between its neighbours") {
  receive("SET a 1\r\nDEL a b\r\nSET a 2\r\n");
  CHECK(request_count() == 1);
  answer(1, "+OK\r\n");
  answer(3, ":1\r\n");
  CHECK(request_count() == 3);
  answer(2, ":0\r\n");
  CHECK(request_count() == 4);
  CHECK(pipeline.take_replies() == "+OK\r\n:1\r\n");
}

TEST_CASE_FIXTURE(
  served_fixture, "split_job: no more parts are under way than commands may be") {
  config.in_flight_max = 20;
  restart();
  auto line = std::string{"MSET"};
  for (auto i = 0; i < 100; ++i)
    line += " k" + std::to_string(i) + " 1";
  receive(line + "\r\n");
  CHECK(request_count() == 20);
  serve();
  CHECK(request_count() == 100);
  CHECK(pipeline.take_replies() == "+OK\r\n");
}

TEST_CASE_FIXTURE(served_fixture, "split_job: a write that fails in part says so") {
  receive("MSET a 1 b 2\r\n");
  end(1, {data_status::busy, shard_id{1}, {}, {}, "full"});
  CHECK_FALSE(pipeline.has_replies());
  answer(2, "+OK\r\n");
  CHECK(
    pipeline.take_replies()
    == "-UNKNOWN the command was executed for only some of its keys: TRYAGAIN full\r\n");
}

TEST_CASE_FIXTURE(served_fixture, "split_job: the values of MGET have one limit") {
  config.limits.request_max = kib(1);
  restart();
  const auto text = std::string(600, 'x');
  talk("SET a " + text);
  talk("SET b " + text);
  CHECK(talk("MGET a b").starts_with("-ERR the reply exceeds"));
}
