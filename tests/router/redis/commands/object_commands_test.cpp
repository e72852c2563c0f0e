#include "router/redis/protocol/integer.hpp"
#include "tests/router/redis/commands/evaluator_fixture.hpp"

#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;

namespace {

struct object_fixture : redis_fixture {
  /// Adds 500 elements of about 100 bytes.
  void fill(const std::vector<std::string>& command) {
    for (auto i = 0; i < 500; ++i) {
      auto words = command;
      words.push_back(std::to_string(i) + std::string(100, 'x'));
      if (words[0] == "HSET")
        words.emplace_back("1");
      REQUIRE(!reply_to_words(words).starts_with('-'));
    }
  }

  std::int64_t number_for(const std::string& line) {
    const auto reply = reply_to(line);
    return parse_integer(reply.substr(1, reply.size() - 3)).value_or(-1);
  }
};

} // namespace

TEST_CASE_FIXTURE(object_fixture, "object_commands: describe large values of each type") {
  struct example {
    std::vector<std::string> command;
    std::string type;
    std::string encoding;
  };
  for (const auto& x : std::vector<example>{
         {{"APPEND", "{k}a"}, "string", "raw"},
         {{"HSET", "{k}a"}, "hash", "hashtable"},
         {{"RPUSH", "{k}a"}, "list", "quicklist"},
         {{"SADD", "{k}a"}, "set", "hashtable"},
         {{"ZADD", "{k}a", "1"}, "zset", "skiplist"},
         {{"XADD", "{k}a", "*", "f"}, "stream", "stream"}}) {
    CAPTURE(x.type);
    is_always_cold = false;
    reply_to("DEL {k}a");
    fill(x.command);
    is_always_cold = true;
    CHECK(reply_to("TYPE {k}a") == simple_reply(x.type));
    CHECK(reply_to("OBJECT ENCODING {k}a") == bulk_reply(x.encoding));
    for (const auto* line : {"MEMORY USAGE {k}a", "MEMORY USAGE {k}a SAMPLES 0"}) {
      CHECK(number_for(line) > 50'000);
      CHECK(number_for(line) < 85'000);
    }
  }
}

TEST_CASE_FIXTURE(object_fixture, "object_commands: MEMORY USAGE reads only samples") {
  fill({"RPUSH", "{k}a"});
  static_cast<void>(rows.take_read_bytes());
  reply_to("MEMORY USAGE {k}a");
  CHECK(rows.take_read_bytes() < 10'000);
}

TEST_CASE_FIXTURE(
  object_fixture, "object_commands: the policy decides between IDLETIME and FREQ") {
  select(1);
  reply_to("SET a 1");
  CHECK(number_for("OBJECT IDLETIME a") == 0);
  CHECK(reply_to("OBJECT FREQ a").starts_with("-ERR An LFU maxmemory policy is not"));
  origin.database.policy = eviction_policy::allkeys_lfu;
  origin.database.bytes_max = 1'000'000;
  reply_to("GET a");
  reply_to("TOUCH a");
  CHECK(number_for("OBJECT FREQ a") == 2);
  CHECK(number_for("OBJECT FREQ a") == 2);
  CHECK(reply_to("OBJECT IDLETIME a").starts_with("-ERR An LFU maxmemory policy is sel"));
}

TEST_CASE_FIXTURE(object_fixture, "object_commands: HELP lists the subcommands") {
  CHECK(reply_to("OBJECT HELP").find("\r\n+REFCOUNT <key>\r\n") != std::string::npos);
  CHECK(reply_to("MEMORY HELP").starts_with("*7\r\n+MEMORY has these subcommands:"));
}
