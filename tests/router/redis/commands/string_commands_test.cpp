#include "tests/router/redis/commands/evaluator_fixture.hpp"

#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;

TEST_CASE_FIXTURE(redis_fixture, "string_commands: changes make the events of Redis") {
  select(1);
  const auto examples = std::vector<std::pair<std::string, std::string>>{
    {"SET a 1", "set a"},
    {"SET a 1 NX", ""},
    {"SETEX a 10 1", "set a, expire a"},
    {"GETEX a PERSIST", "persist a"},
    {"PERSIST a", ""},
    {"GETEX a EX 10", "expire a"},
    {"DECR a", "incrby a"},
    {"INCRBYFLOAT a 1", "incrbyfloat a"},
    {"APPEND a x", "append a"},
    {"INCR a", ""},
    {"SETRANGE a 1 y", "setrange a"},
    {"SETBIT a 0 1", "setbit a"},
    {"SETBIT a 0 1", ""},
    {"BITFIELD a SET u1 0 1", ""},
    {"BITFIELD a SET u1 99 0", "setbit a"},
    {"BITOP NOT b a", "set b"},
    {"BITOP NOT b none", "del b"},
    {"GETDEL a", "del a"},
    {"MSET a 1 b 2", "set a, set b"},
    {"EXPIRE a -1", "del a"},
    {"DEL a b", "del b"},
    {"SET a 1 PXAT 1", "set a, expire a, expired a"},
    {"PFADD a 1", "pfadd a"},
    {"PFADD a 1", ""},
    {"PFMERGE b a", "pfadd b"},
    {"HSET h f 1 g 2", "hset h"},
    {"HSETNX h f 1", ""},
    {"HINCRBY h f 1", "hincrby h"},
    {"HINCRBYFLOAT h f 1", "hincrbyfloat h"},
    {"HDEL h f", "hdel h"},
    {"HDEL h f", ""},
    {"HDEL h g", "hdel h, del h"},
  };
  for (const auto& x : examples) {
    CAPTURE(x.first);
    reply_to(x.first);
    CHECK(take_events() == x.second);
  }
}

TEST_CASE_FIXTURE(redis_fixture, "string_commands: a change of one bit logs one byte") {
  reply_to("SETBIT {k}a 8000000 1");
  CHECK(reply_to("SETBIT {k}a 4000000 1") == ":0\r\n");
  REQUIRE(effects.size() == 1);
  CHECK(effects[0].value.value().bytes == "\x80");
  CHECK(reply_to("BITCOUNT {k}a") == ":2\r\n");
  CHECK(reply_to("SETBIT {k}a 4000000 1") == ":1\r\n");
  CHECK(effects.empty());
}

TEST_CASE_FIXTURE(
  string_evaluator_fixture,
  "string_commands: no command makes a string above the limit") {
  for (const auto* line :
       {"SETRANGE {k}a 100 x", "SETRANGE {k}a 9223372036854775807 x", "SETBIT {k}a 800 0",
        "BITFIELD {k}a SET u1 0 1 SET u2 799 0"}) {
    CAPTURE(line);
    CHECK(reply_to(line).starts_with("-ERR string exceeds maximum allowed size"));
    CHECK(effects.empty());
  }
  CHECK(reply_to("SETRANGE {k}a 99 x") == ":100\r\n");
  CHECK(reply_to("SETBIT {k}a 799 0") == ":0\r\n");
}

TEST_CASE_FIXTURE(redis_fixture, "string_commands: BITOP refuses too many bytes") {
  reply_to("SETRANGE {k}a 1048575 x");
  auto words = std::vector<std::string>{"BITOP", "OR", "{k}b"};
  words.resize(words.size() + 257, "{k}a");
  CHECK(reply_to_words(words).starts_with("-ERR the strings exceed 256 MiB"));
  CHECK(effects.empty());
}

TEST_CASE_FIXTURE(redis_fixture, "string_commands: LCS works up to its limit") {
  reply_to_words({"SET", "{k}a", std::string(8'192, 'a')});
  reply_to_words({"SET", "{k}b", std::string(16'000, 'b') + std::string(384, 'a')});
  CHECK(reply_to("LCS {k}a {k}b LEN") == ":384\r\n");
  reply_to("APPEND {k}b a");
  CHECK(reply_to("LCS {k}a {k}b LEN").starts_with("-ERR the strings are too long"));
}

TEST_CASE_FIXTURE(
  redis_fixture,
  "string_commands: unsupported commands say so before any shard is asked") {
  CHECK(
    reply_to("GEOADD places 13.4 52.5 Berlin")
    == "-ERR GEOADD is not supported: troupe has no geospatial indexes\r\n");
  CHECK(reply_to("FCALL f 0").starts_with("-ERR FCALL is not supported: "));
  CHECK(reply_to("MODULE LIST").starts_with("-ERR MODULE is not supported: "));
  CHECK(rows.looked_up() == 0);
}
