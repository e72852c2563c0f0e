#include "router/redis/port/port_commands.hpp"
#include "tests/router/redis/port/pipeline_fixture.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;
using namespace troupe::test;

TEST_CASE_FIXTURE(pipeline_fixture, "port_commands: PING and ECHO give back what came") {
  CHECK(ask("PING") == "+PONG\r\n");
  CHECK(ask("ping hi") == "$2\r\nhi\r\n");
  CHECK(ask("PING a b") == "-ERR wrong number of arguments for 'ping' command\r\n");
  CHECK(ask("ECHO \"a\\r\\nb\"") == "$4\r\na\r\nb\r\n");
}

TEST_CASE_FIXTURE(pipeline_fixture, "port_commands: there are 16 databases") {
  CHECK(ask("SELECT 0") == "+OK\r\n");
  CHECK(ask("SELECT 15") == "+OK\r\n");
  CHECK(ask("SELECT 16") == "-ERR DB index is out of range\r\n");
  CHECK(ask("SELECT -1") == "-ERR DB index is out of range\r\n");
  CHECK(ask("SELECT x") == "-ERR value is not an integer or out of range\r\n");
  CHECK(ask("SELECT 2147483648").starts_with("-ERR value is out of range"));
  CHECK(pipeline.client().database_number == 15);
}

TEST_CASE_FIXTURE(pipeline_fixture, "port_commands: HELLO answers in protocol 2 or 3") {
  auto greeting = ask("HELLO");
  CHECK(
    greeting
    == "*14\r\n$6\r\nserver\r\n$5\r\nredis\r\n$7\r\nversion\r\n$6\r\n7.0.15\r\n"
       "$5\r\nproto\r\n:2\r\n$2\r\nid\r\n:17\r\n$4\r\nmode\r\n$7\r\ncluster\r\n"
       "$4\r\nrole\r\n$6\r\nmaster\r\n$7\r\nmodules\r\n*0\r\n");
  CHECK(ask("HELLO 2") == greeting);
  CHECK(ask("HELLO 3").starts_with("%7\r\n"));
  CHECK(ask("CLIENT GETNAME") == "_\r\n");
  CHECK(ask("CONFIG GET save") == "%1\r\n$4\r\nsave\r\n$0\r\n\r\n");
  CHECK(ask("HELLO 4") == "-NOPROTO unsupported protocol version\r\n");
  CHECK(ask("HELLO x") == "-ERR Protocol version is not an integer or out of range\r\n");
}

TEST_CASE_FIXTURE(
  pipeline_fixture, "port_commands: HELLO takes a name and the default user") {
  CHECK(ask("HELLO 2 AUTH default any SETNAME me").starts_with("*14"));
  CHECK(pipeline.client().name == "me");
  CHECK(
    ask("HELLO 2 AUTH root any")
    == "-WRONGPASS invalid username-password pair or user is disabled.\r\n");
  CHECK(ask("HELLO 2 FOO") == "-ERR Syntax error in HELLO option 'FOO'\r\n");
  CHECK(ask("HELLO 2 SETNAME") == "-ERR Syntax error in HELLO option 'SETNAME'\r\n");
  CHECK(ask("HELLO 2 AUTH x") == "-ERR Syntax error in HELLO option 'AUTH'\r\n");
  CHECK(ask("HELLO 2 SETNAME \"a b\"").starts_with("-ERR Client names cannot contain"));
  CHECK(pipeline.client().name == "me");
  CHECK(ask("HELLO 2").starts_with("*14"));
  CHECK(pipeline.client().name == "me");
}

TEST_CASE_FIXTURE(pipeline_fixture, "port_commands: a client can have a name") {
  CHECK(ask("CLIENT GETNAME") == "$-1\r\n");
  CHECK(ask("CLIENT SETNAME one") == "+OK\r\n");
  CHECK(ask("client getname") == "$3\r\none\r\n");
  CHECK(
    ask("CLIENT SETNAME 'a b'")
    == "-ERR Client names cannot contain spaces, newlines or special characters.\r\n");
  CHECK(ask("CLIENT SETNAME " + std::string(512, 'x')) == "+OK\r\n");
  CHECK(ask("CLIENT SETNAME " + std::string(513, 'x')).starts_with("-ERR Client names"));
  CHECK(ask("CLIENT SETNAME ''") == "+OK\r\n");
  CHECK(ask("CLIENT GETNAME") == "$-1\r\n");
}

TEST_CASE_FIXTURE(pipeline_fixture, "port_commands: a client can tell of its library") {
  CHECK(ask("CLIENT SETINFO LIB-NAME ioredis") == "+OK\r\n");
  CHECK(ask("CLIENT SETINFO lib-ver 5.3.2") == "+OK\r\n");
  CHECK(ask("CLIENT SETINFO FOO x") == "-ERR Unrecognized option 'FOO'\r\n");
  CHECK(
    ask("CLIENT SETINFO LIB-NAME 'a b'")
    == "-ERR lib-name cannot contain spaces, newlines or special characters.\r\n");
  CHECK(ask("CLIENT ID") == ":17\r\n");
  CHECK(ask("READONLY") == "+OK\r\n");
  const auto line = ask("CLIENT INFO");
  CHECK(
    line.find("id=17 addr=127.0.0.1:50000 name= age=0 idle=0 flags=r db=0 ")
    != std::string::npos);
  CHECK(line.ends_with(
    "cmd=client|info user=default resp=2 lib-name=ioredis lib-ver=5.3.2\n\r\n"));
}

TEST_CASE_FIXTURE(
  pipeline_fixture, "port_commands: CLUSTER tells of slots and of the node") {
  CHECK(ask("CLUSTER KEYSLOT foo") == ":12182\r\n");
  CHECK(ask("CLUSTER MYID") == "$40\r\n0000000000000000000000000000000100000000\r\n");
  CHECK(ask("CLUSTER INFO").find("cluster_state:ok") != std::string::npos);
  CHECK_FALSE(pipeline.client().asked_for_map);
  CHECK(ask("CLUSTER SLOTS").starts_with("*4\r\n"));
  CHECK(pipeline.client().asked_for_map);
  CHECK(ask("CLUSTER SHARDS").starts_with("*2\r\n"));
  CHECK(ask("CLUSTER NODES").find("myself,master") != std::string::npos);
}

TEST_CASE_FIXTURE(
  pipeline_fixture, "port_commands: COMMAND, CONFIG and INFO tell of the node") {
  auto count = std::to_string(all_commands().size());
  CHECK(ask("COMMAND COUNT") == ":" + count + "\r\n");
  CHECK(ask("COMMAND").starts_with("*" + count + "\r\n*10\r\n"));
  CHECK(ask("COMMAND INFO nosuch") == "*1\r\n$-1\r\n");
  CHECK(ask("COMMAND DOCS nosuch") == "*0\r\n");
  CHECK(ask("COMMAND LIST FILTERBY PATTERN nosuch") == "*0\r\n");
  CHECK(ask("COMMAND GETKEYS GET a") == "*1\r\n$1\r\na\r\n");
  CHECK(ask("CONFIG GET appendonly") == "*2\r\n$10\r\nappendonly\r\n$3\r\nyes\r\n");
  CHECK(ask("INFO cluster") == "$30\r\n# Cluster\r\ncluster_enabled:1\r\n\r\n");
}

TEST_CASE_FIXTURE(
  pipeline_fixture, "port_commands: every command of the table is executed or refused") {
  for (const auto& spec : all_commands()) {
    restart();
    auto line = std::string{spec.name};
    for (int i = 1; i < std::max(spec.arity, -spec.arity); ++i)
      line += " 1";
    CAPTURE(line);
    auto reply = ask(line);
    CHECK((!reply.empty() || pipeline.in_flight_count() == 1));
    for (const auto& sub : spec.subcommands) {
      restart();
      line = std::string{spec.name} + ' '
             + std::string{sub.name.substr(spec.name.size() + 1)};
      for (int i = 2; i < std::max(sub.arity, -sub.arity); ++i)
        line += " 1";
      CAPTURE(line);
      CHECK((!ask(line).empty() || pipeline.in_flight_count() == 1));
    }
  }
}

TEST_CASE_FIXTURE(
  pipeline_fixture, "port_commands: RESP3 waits until all nodes speak it") {
  nodes.at(node_of(1)).resp_cluster_port = 0;
  view = seen_by(1);
  CHECK(ask("HELLO 3") == "-NOPROTO unsupported protocol version\r\n");
  nodes.at(node_of(2)).resp_cluster_port = 0;
  nodes.at(node_of(3)).endpoints.resp.clear();
  nodes.at(node_of(3)).resp_cluster_port = 0;
  nodes.at(node_of(4)).present = false;
  view = seen_by(1);
  CHECK(ask("HELLO 3").starts_with("%7"));
}

TEST_CASE_FIXTURE(
  pipeline_fixture, "port_commands: RESET makes the connection a new one") {
  receive("HELLO 3 SETNAME me\r\nSELECT 2\r\nREADONLY\r\nMULTI\r\nSET a 1\r\n");
  CHECK(ask("RESET").ends_with("+QUEUED\r\n+RESET\r\n"));
  CHECK(ask("EXEC") == "-ERR EXEC without MULTI\r\n");
  CHECK(ask("CLIENT GETNAME") == "$-1\r\n");
  CHECK(pipeline.client().origin() == command_origin{});
  CHECK_FALSE(pipeline.client().readonly);
}

TEST_CASE_FIXTURE(
  pipeline_fixture, "port_commands: tools get the answers that they need") {
  CHECK(ask("TIME") == "*2\r\n$10\r\n1700000000\r\n$2\r\n42\r\n");
  CHECK(ask("ROLE") == "*3\r\n$6\r\nmaster\r\n:0\r\n*0\r\n");
  CHECK(ask("ASKING") == "+OK\r\n");
  CHECK(ask("SLOWLOG GET 1") == "*0\r\n");
  CHECK(ask("SLOWLOG LEN") == ":0\r\n");
  CHECK(ask("LATENCY LATEST") == "*0\r\n");
  CHECK(ask("CLIENT NO-EVICT on") == "+OK\r\n");
  CHECK(ask("CLIENT TRACKING off") == "+OK\r\n");
  CHECK(ask("CLIENT TRACKING on").starts_with("-ERR CLIENT TRACKING is not supported"));
  CHECK(ask("ACL WHOAMI") == bulk_reply("default"));
  CHECK(ask("LASTSAVE") == ":1700000000\r\n");
  CHECK(ask("BGSAVE").starts_with("-ERR unknown command 'BGSAVE'; 'troupe redis export"));
}
