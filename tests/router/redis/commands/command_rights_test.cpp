#include "router/redis/commands/command_rights.hpp"

#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;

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
