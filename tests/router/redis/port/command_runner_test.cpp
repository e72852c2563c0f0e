#include "tests/router/redis/port/served_fixture.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;
using namespace troupe::test;

namespace {

struct directory_fixture : served_fixture {
  directory_fixture() { databases = &directory; }

  void publish(std::string_view text) {
    REQUIRE(directory.replace(*database_list::parse(text), ++entry_version));
  }

  std::uint64_t entry_version = 0;
  key_check any_name = [](std::string_view key, std::string_view) {
    return actors::client_identity{
      key == "viewer" ? actors::key_role::viewer : actors::key_role::app,
      std::string{key},
      {}};
  };
};

constexpr auto get_in_batch = "*2\r\n$3\r\nGET\r\n$1\r\na\r\n";

} // namespace

TEST_CASE_FIXTURE(pipeline_fixture, "command_runner: each request carries its origin") {
  receive(std::string{"HELLO 3\r\nSELECT 2\r\nMGET a b\r\n"} + get_in_batch);
  REQUIRE(request_count() == 2);
  for (const auto& x : out.requests) {
    CHECK(x.in == slot_of_database(2));
    CHECK(origin_of(x.what.bytes) == command_origin{resp_version::three, {.id = 2}, 17});
  }
}

TEST_CASE_FIXTURE(served_fixture, "command_runner: each database has its own keys") {
  CHECK(talk("SET a 0,SELECT 1,SET a 1,SELECT 2,GET a,SELECT 0,GET a")
          .ends_with("$-1\r\n+OK\r\n$1\r\n0\r\n"));
}

TEST_CASE_FIXTURE(served_fixture, "command_runner: another database is one plain Redis") {
  config.redirect = redirect_mode::always;
  restart();
  view = seen_by(4);
  CHECK(talk("SELECT 1,SET a 1,RENAME a b") == "+OK\r\n+OK\r\n+OK\r\n");
  CHECK(talk("CLUSTER SLOTS") == "-ERR This instance has cluster support disabled\r\n");
  CHECK(talk("HELLO").find("standalone") != std::string::npos);
}

TEST_CASE_FIXTURE(
  directory_fixture, "command_runner: writes follow the settings of their database") {
  talk("SELECT 1,SET a 1");
  CHECK(out.requests.back().ack == std::nullopt);
  publish("database 1 ack=async\n");
  talk("SET a 1");
  CHECK(out.requests.back().ack == storage::ack_mode::async);
  talk("MULTI,SET a 1,EXEC");
  CHECK(out.requests.back().ack == storage::ack_mode::async);
}

TEST_CASE_FIXTURE(
  directory_fixture, "command_runner: a bound key has databases of its own") {
  publish("set 1 shop\nset 2 blog\nkey app shop\n");
  login = &any_name;
  CHECK(talk("HELLO 2 AUTH default app").find("standalone") != std::string::npos);
  talk("GET a");
  CHECK(out.requests.back().in == slot_of_database(databases_per_set));
  restart({.database_set = "blog"});
  CHECK(talk("AUTH app").starts_with("-NOPERM this key is bound"));
  talk("AUTH other,SELECT 1,GET a");
  CHECK(out.requests.back().in == slot_of_database(2 * databases_per_set + 1));
}

TEST_CASE_FIXTURE(
  directory_fixture, "command_runner: no command leaves before its set is known") {
  restart({.database_set = "shop"});
  receive(get_in_batch);
  CHECK(request_count() == 0);
  REQUIRE(out.tasks.size() == 1);
  SUBCASE("the catalog answers") {
    publish("set 1 shop\n");
    answer(out.tasks[0].ticket, "");
    REQUIRE(request_count() == 1);
    CHECK(out.requests[0].in == slot_of_database(databases_per_set));
  }
  SUBCASE("it does not") {
    answer(out.tasks[0].ticket, "-CLUSTERDOWN x\r\n");
    CHECK(ask("PING") == "-CLUSTERDOWN x\r\n+PONG\r\n");
    CHECK(request_count() == 0);
  }
}

TEST_CASE_FIXTURE(
  directory_fixture, "command_runner: a viewer changes nothing and sees no data") {
  login = &any_name;
  publish("");
  CHECK(talk("AUTH viewer,TIME").starts_with("+OK\r\n*2"));
  for (const auto* line :
       {"FLUSHALL", "KEYS *", "CONFIG SET a b", "CONFIG RESETSTAT", "SUBSCRIBE a",
        "WATCH a", "SCRIPT FLUSH", "CLIENT KILL ID 1", "CLIENT UNBLOCK 1",
        "CLUSTER GETKEYSINSLOT 1 1"})
    CHECK_MESSAGE(talk(line).starts_with("-NOPERM"), line);
}

TEST_CASE_FIXTURE(served_fixture, "command_runner: a task runs between its neighbours") {
  serve_keyspace();
  restart({.is_cluster_port = true});
  receive("SET a 1\r\nFLUSHALL SYNC\r\nSET a 2\r\n");
  CHECK(out.tasks.empty());
  answer(1, "+OK\r\n");
  CHECK(out.tasks.size() == 1);
  CHECK(request_count() == 1);
  served_count = 1;
  serve();
  CHECK(pipeline.take_replies() == "+OK\r\n+DONE\r\n+OK\r\n");
  CHECK(keyspace_tasks.at(0).words == std::vector<std::string>{"FLUSHALL", "SYNC"});
  CHECK(keyspace_tasks.at(0).own_shards == std::vector{shard_id{1}, shard_id{3}});
}

TEST_CASE_FIXTURE(
  served_fixture, "command_runner: a feature gets one task to prepare a command") {
  auto feature = noting_feature{{"get"}};
  feature.after_task.needs_task = true;
  features.add(&feature);
  receive(std::string{"SET a 1\r\n"} + get_in_batch + "PING\r\n");
  serve();
  CHECK(pipeline.take_replies() == "+OK\r\n$1\r\n1\r\n+PONG\r\n");
  CHECK(feature.tasks.size() == 1);
}

TEST_CASE_FIXTURE(served_fixture, "command_runner: CONFIG SET checks all names first") {
  auto feature = noting_feature{{}};
  features.add(&feature);
  CHECK(talk("CONFIG SET colour blue nosuch 1").starts_with("-ERR Unknown option"));
  CHECK(
    talk("CONFIG SET colour blue port 1").ends_with("can't set immutable config\r\n"));
  CHECK(talk("CONFIG SET colour blue colour red").ends_with("duplicate parameter\r\n"));
  CHECK(feature.colour == "red");
  CHECK(
    talk("CONFIG SET COLOUR blue,CONFIG GET col*")
    == "+OK\r\n*2\r\n$6\r\ncolour\r\n$4\r\nblue\r\n");
}

TEST_CASE_FIXTURE(
  served_fixture, "command_runner: a drain answers a command that has waited") {
  receive("INCR a\r\nMGET a b\r\nINCR b\r\n");
  pipeline.stop();
  pipeline.resume(environment(), out);
  CHECK_FALSE(pipeline.finished());
  serve();
  CHECK(pipeline.take_replies() == ":1\r\n*2\r\n$1\r\n1\r\n$-1\r\n:1\r\n");
  CHECK(pipeline.finished());
}

TEST_CASE_FIXTURE(
  directory_fixture, "command_runner: a followed database takes no writes") {
  publish("database 1 followed=yes\n");
  CHECK(talk("SELECT 1,GET a,SET a 1") == "+OK\r\n$-1\r\n" + error_reply(followed_error));
  CHECK(talk("MULTI,SET a 1,EXEC").ends_with("previous errors.\r\n"));
  CHECK(talk("SELECT 2,SET a 1") == "+OK\r\n+OK\r\n");
}
