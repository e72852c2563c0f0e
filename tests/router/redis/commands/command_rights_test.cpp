#include "router/redis/commands/command_rights.hpp"

#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;

namespace {

/// Whether a client that may read r* and w*, and write w* and b*, may send this command.
bool may(const std::vector<std::string_view>& words) {
  const auto rights
    = actors::rights_list::parse("shop read=r*,w* write=w*,b*")->of("shop");
  const auto found = look_up_command(words);
  REQUIRE(found.spec != nullptr);
  const auto parsed = parse_data_command(*found.spec, words);
  const auto* command = std::get_if<data_command>(&parsed);
  REQUIRE(command != nullptr);
  CHECK(refusal_of(*command, nullptr).empty());
  return refusal_of(*command, rights).empty();
}

} // namespace

TEST_CASE("command rights: all keys of a command must be covered") {
  CHECK(may({"get", "r1"}));
  CHECK(may({"mget", "r1", "w1"}));
  CHECK_FALSE(may({"mget", "r1", "b1"}));
  CHECK_FALSE(may({"exists", "x"}));
  CHECK(may({"mset", "w1", "v", "b1", "v"}));
  CHECK_FALSE(may({"mset", "w1", "v", "r1", "v"}));
  CHECK_FALSE(may({"del", "w1", "r1"}));
}

TEST_CASE("command rights: writes that show what was there need the right to read") {
  CHECK(may({"set", "b1", "v"}));
  CHECK(may({"set", "b1", "get"}));
  CHECK_FALSE(may({"set", "b1", "v", "get"}));
  for (const auto* name : {"getdel", "getex", "incr", "decr"}) {
    CHECK_FALSE(may({name, "b1"}));
    CHECK(may({name, "w1"}));
  }
  CHECK_FALSE(may({"hincrby", "b1", "f", "0"}));
  CHECK_FALSE(may({"rename", "b1", "w1"})); // Then w1 could be read.
  CHECK(may({"rename", "w1", "w2"}));
}

TEST_CASE(
  "command rights: a source needs only the right to read, a target that to write") {
  CHECK(may({"zunionstore", "b1", "2", "r1", "r2"}));
  CHECK_FALSE(may({"zunionstore", "w1", "2", "r1", "b1"}));
  CHECK_FALSE(may({"sunionstore", "r1", "w1"}));
  CHECK(may({"bitop", "and", "b1", "r1"}));
  CHECK(may({"copy", "r1", "b1"}));
  CHECK_FALSE(may({"copy", "b1", "w1"}));
  CHECK(may({"sort", "r1", "store", "b1"}));
  CHECK_FALSE(may({"sort", "r1", "store", "r2"}));
  CHECK(may({"pfmerge", "w1", "r1"}));
  CHECK_FALSE(may({"pfmerge", "b1", "r1"}));
}

TEST_CASE("command rights: a producer can add to a collection, but take nothing out") {
  CHECK(may({"lpush", "b1", "v"}));
  CHECK(may({"zadd", "b1", "1", "m"}));
  CHECK(may({"xadd", "b1", "*", "f", "v"}));
  CHECK_FALSE(may({"zadd", "b1", "incr", "0", "m"}));
  CHECK_FALSE(may({"lmpop", "2", "w1", "b1", "left"}));
  CHECK_FALSE(may({"xread", "streams", "b1", "0"}));
  CHECK(may({"xread", "streams", "r1", "0"}));
}

TEST_CASE(
  "command rights: keys that a command does not name need the right to all keys") {
  CHECK_FALSE(may({"sort", "w1", "get", "r*"}));
  CHECK_FALSE(may({"sort_ro", "r1", "by", "r*"}));
  CHECK_FALSE(may({"keys", "r*"}));
  CHECK_FALSE(may({"flushdb"}));
  CHECK(may({"xinfo", "help"}));
  CHECK(may({"eval", "return 1", "0"}));
  CHECK_FALSE(may({"eval", "return 1", "1", "r1"}));
  CHECK(may({"eval_ro", "return 1", "1", "r1"}));
}

TEST_CASE("command rights: publishing needs the right to write the name of the channel") {
  CHECK(may({"publish", "b1", "m"}));
  CHECK_FALSE(may({"publish", "r1", "m"}));
  CHECK_FALSE(may({"spublish", "r1", "m"}));
}
