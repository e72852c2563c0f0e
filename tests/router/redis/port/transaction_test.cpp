#include "tests/router/redis/port/served_fixture.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;
using namespace troupe::test;

TEST_CASE_FIXTURE(served_fixture, "transaction: its commands become one request") {
  CHECK(
    talk("MULTI,SET {k}a 10,DECRBY {k}a 3,GET {k}a,EXEC")
    == "+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n*3\r\n+OK\r\n:7\r\n$1\r\n7\r\n");
  CHECK(request_count() == 1);
}

TEST_CASE_FIXTURE(served_fixture, "transaction: commands of a batch are queued, too") {
  CHECK(ask("MULTI") == "+OK\r\n");
  receive("*2\r\n$4\r\nINCR\r\n$1\r\na\r\n");
  CHECK(ask("DISCARD") == "+QUEUED\r\n+OK\r\n");
  CHECK(request_count() == 0);
}

TEST_CASE_FIXTURE(served_fixture, "transaction: a refused command aborts all") {
  for (const std::string wrong :
       {"NOSUCH", "GET", "SELECT 1", "SUBSCRIBE x", "CALL a b"}) {
    CAPTURE(wrong);
    CHECK(
      talk("MULTI,INCR a," + wrong + ",INCR a,EXEC")
        .ends_with(
          "+QUEUED\r\n-EXECABORT Transaction discarded because of previous errors.\r\n"));
  }
  CHECK(
    talk("MULTI,INCR a,EXEC x,EXEC")
      .ends_with(
        "-EXECABORT Transaction discarded because of: wrong number of arguments for 'exec' command\r\n"
        "-ERR EXEC without MULTI\r\n"));
  CHECK(request_count() == 0);
}

TEST_CASE_FIXTURE(
  served_fixture, "transaction: other errors show at EXEC and undo nothing") {
  CHECK(talk("MULTI,SET a 1,SET a 2 FOO,LPUSH a x,MSET a 1 b,INCR a,EXEC")
          .ends_with(
            "*5\r\n+OK\r\n-ERR syntax error\r\n" + error_reply(wrong_type)
            + "-ERR wrong number of arguments for 'mset' command\r\n:2\r\n"));
}

TEST_CASE_FIXTURE(
  served_fixture, "transaction: a misplaced MULTI or WATCH does not abort it") {
  CHECK(
    talk("DISCARD,MULTI,MULTI,WATCH a,EXEC")
    == "-ERR DISCARD without MULTI\r\n+OK\r\n-ERR MULTI calls can not be nested\r\n"
       "-ERR WATCH inside MULTI is not allowed\r\n*0\r\n");
}

TEST_CASE_FIXTURE(
  served_fixture, "transaction: the port's replies are put in their places") {
  CHECK(talk("MULTI,PING,INCR a,ECHO x,SELECT 0,INCR a,UNWATCH,EXEC,PING")
          .ends_with("*6\r\n+PONG\r\n:1\r\n$1\r\nx\r\n+OK\r\n:2\r\n+OK\r\n+PONG\r\n"));
}

TEST_CASE_FIXTURE(
  served_fixture, "transaction: nothing blocks, and replies are in RESP3") {
  CHECK(talk("HELLO 3,MULTI,BLPOP a 0,HSET a f 1,HGETALL a,EXEC")
          .ends_with("*3\r\n_\r\n:1\r\n%1\r\n$1\r\nf\r\n$1\r\n1\r\n"));
}

TEST_CASE_FIXTURE(served_fixture, "transaction: only database 0 demands one slot") {
  CHECK(
    talk("MULTI,CLIENT SETNAME x,INCR a,INCR b,EXEC").find("-CROSSSLOT")
    != std::string::npos);
  CHECK(request_count() == 0);
  CHECK(pipeline.client().name.empty());
  CHECK(talk("WATCH a,MULTI,INCR b,EXEC").find("-CROSSSLOT") != std::string::npos);
  CHECK(
    talk("SELECT 1,WATCH c,MULTI,INCR a,INCR b,EXEC").ends_with("*2\r\n:1\r\n:1\r\n"));
}

TEST_CASE_FIXTURE(served_fixture, "transaction: a cluster client is redirected at EXEC") {
  restart({.is_cluster_port = true});
  CHECK(
    talk("MULTI,INCR c,EXEC,PING").ends_with("-MOVED 7365 127.0.0.1:7502\r\n+PONG\r\n"));
  CHECK(request_count() == 0);
}

TEST_CASE_FIXTURE(served_fixture, "transaction: it has the limits of one request") {
  config.limits.argument_count_max = 5;
  restart();
  CHECK(talk("MULTI,SET a 1,INCR a") == "+OK\r\n+QUEUED\r\n+QUEUED\r\n");
  CHECK(talk("PING").starts_with("-ERR the transaction and its watched keys exceed"));
  CHECK(talk("EXEC").starts_with("-EXECABORT"));
}

TEST_CASE("transaction: WATCH notices each change of a key") {
  for (const std::string database : {"0", "3"})
    for (const auto* change :
         {"HSET {k}h f 2", "DEL {k}h", "EXPIRE {k}h 99", "SET {k}new 1", ""}) {
      CAPTURE(database);
      CAPTURE(change);
      auto f = served_fixture{};
      f.talk("SELECT " + database + ",HSET {k}h f 1,PEXPIRE {k}h 5000");
      REQUIRE(f.talk("WATCH {k}h {k}new") == "+OK\r\n");
      if (*change != '\0')
        f.interfere(change);
      else
        f.shard.now += 6'000;
      CHECK(
        f.talk("WATCH {k}h,MULTI,INCR {k}n,CLIENT SETNAME x,EXEC").ends_with("*-1\r\n"));
      CHECK(f.pipeline.client().name.empty());
      CHECK(f.talk("MULTI,INCR {k}n,EXEC").ends_with("*1\r\n:1\r\n"));
    }
}

TEST_CASE_FIXTURE(
  served_fixture, "transaction: WATCH notices FLUSHDB, and a key that was there") {
  talk("SELECT 3,SET a 1,WATCH a");
  interfere("FLUSHDB");
  CHECK(talk("MULTI,EXEC,WATCH b").ends_with("*-1\r\n+OK\r\n"));
  interfere("SET b 1");
  interfere("DEL b");
  CHECK(talk("MULTI,EXEC").ends_with("*-1\r\n"));
}

TEST_CASE_FIXTURE(
  served_fixture, "transaction: other keys and UNWATCH let EXEC succeed") {
  talk("SET {k}a 1,WATCH {k}a");
  interfere("SET {k}b 1");
  CHECK(talk("MULTI,INCR {k}a,EXEC,WATCH {k}a").ends_with("*1\r\n:2\r\n+OK\r\n"));
  interfere("SET {k}a 5");
  CHECK(talk("UNWATCH,MULTI,INCR {k}a,EXEC").ends_with("*1\r\n:6\r\n"));
}

TEST_CASE_FIXTURE(
  served_fixture, "transaction: it is not executed after a failed WATCH") {
  receive("WATCH a\r\nMULTI\r\nINCR a\r\nEXEC\r\n");
  end(1, {data_status::busy, shard_id{1}, {}, {}, "full"});
  CHECK(pipeline.take_replies().starts_with(
    "-TRYAGAIN full\r\n+OK\r\n+QUEUED\r\n-EXECABORT"));
  CHECK(request_count() == 1);
}

TEST_CASE_FIXTURE(
  served_fixture, "transaction: FLUSHALL never follows the writes behind it") {
  serve_keyspace();
  CHECK(
    talk("MULTI,INCR a,FLUSHALL,INCR a,EXEC").find("-EXECABORT") != std::string::npos);
  CHECK(keyspace_tasks.empty());
  receive("MULTI\r\nFLUSHALL\r\nINCR a\r\nEXEC\r\n");
  CHECK(out.tasks.size() == 1);
  CHECK(request_count() == 0);
  serve();
  CHECK(pipeline.take_replies().ends_with("*2\r\n+DONE\r\n:1\r\n"));
}

TEST_CASE_FIXTURE(served_fixture, "transaction: no write follows a flush in doubt") {
  serve_keyspace();
  SUBCASE("in a transaction") { receive("MULTI\r\nFLUSHALL\r\nINCR a\r\nEXEC\r\n"); }
  SUBCASE("in a pipeline") { receive("FLUSHALL\r\nINCR a\r\n"); }
  REQUIRE(out.tasks.size() == 1);
  auto doubt = data_outcome{};
  doubt.reply = "-UNKNOWN no answer\r\n";
  pipeline.ended(out.tasks.front().ticket, std::move(doubt), out);
  receive("INCR a\r\n");
  CHECK(request_count() == 0);
  CHECK(pipeline.take_replies().ends_with("-UNKNOWN no answer\r\n"));
  CHECK(pipeline.finished());
}

TEST_CASE_FIXTURE(
  served_fixture, "transaction: a feature's refusal is one of its replies") {
  auto feature = noting_feature{{"decr"}};
  feature.after_task.refusal = "-NOSCRIPT y\r\n";
  features.add(&feature);
  CHECK(talk("MULTI,DECR a,INCR a,EXEC").ends_with("*2\r\n-NOSCRIPT y\r\n:1\r\n"));
  CHECK(feature.tasks.size() == 1);
}

TEST_CASE_FIXTURE(
  served_fixture, "transaction: rights hold for each command and for WATCH") {
  const auto check = key_check{[](std::string_view, std::string_view) {
    return actors::client_identity{
      actors::key_role::app, "shop",
      actors::rights_list::parse("shop read=a* write=a*")->of("shop")};
  }};
  login = &check;
  CHECK(talk("AUTH x,WATCH b,UNWATCH").starts_with("+OK\r\n-NOPERM"));
  for (const std::string wrong : {"GET b", "PUBLISH b x"})
    CHECK(
      talk("MULTI,INCR a," + wrong + ",EXEC").starts_with("+OK\r\n+QUEUED\r\n-NOPERM"));
  CHECK(request_count() == 0);
  CHECK(talk("MULTI,INCR a,EXEC").ends_with("*1\r\n:1\r\n"));
}
