#include "apps/shell/completion.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::apps::shell {
namespace {

using words = std::vector<std::string>;

const auto known_commands = command_list{commands_of_program()};

words known_names(std::string_view kind, std::string_view) {
  if (kind == "member")
    return {"n10", "n2", "m1", "n2"};
  if (kind == "service")
    return {"shop/A:1", "a b"};
  if (kind == "metric")
    return {"troupe_link_up"};
  return kind == "shard" ? words{"0", "1"} : words{};
}

TEST_CASE("completion: each place in a line has its candidates") {
  struct row {
    std::string line;
    completion expected;
  };
  const auto rows = std::vector<row>{
    {"me", {0, {"members"}}},
    {"  s",
     {2,
      {"series", "service", "services", "sessions", "set", "settings", "shard", "shards",
       "slots", "sql", "state", "stats", "status", "stored", "subscriptions"}}},
    {"x", {0, {}}},
    {"shards ", {7, {"0", "1"}}},
    {"get ", {4, {}}},
    {"members ", {8, {"m1", "n2", "n10"}}},
    {"members n", {8, {"n2", "n10"}}},
    {"members n1 ", {11, {}}},
    {"providers s", {10, {"shop/A:1"}}},
    {"providers a", {10, {"\"a b\""}}},
    {"providers 'a ", {10, {"\"a b\""}}},
    {"consumers ", {10, {"\"a b\"", "shop/A:1"}}},
    {"stats troupe_l", {6, {"troupe_link_up"}}},
    {"help t", {5, {"table", "token", "traffic", "tree", "types"}}},
    {"call s", {5, {"shop/A:1"}}},
    {"stats -", {6, {"--minutes"}}},
    {"stats --minutes ", {16, {}}},
    {"stats --minutes 5 troupe_l", {18, {"troupe_link_up"}}},
    {"call s --i", {7, {"--idempotent"}}},
    {"call s Take {\"a\": ", {12, {}}},
    {"leave -", {6, {"--force", "--returns", "--yes"}}},
    {"leave ", {6, {"m1", "n2", "n10"}}},
    {"status x", {7, {}}},
    {"nonsense n", {9, {}}},
  };
  for (const auto& each : rows) {
    CAPTURE(each.line);
    const auto result = complete(known_commands, each.line, known_names);
    CHECK(result.begin == each.expected.begin);
    CHECK(result.candidates == each.expected.candidates);
  }
}

TEST_CASE("completion: actions are completed, and the names that follow them") {
  const auto after = [](std::string_view line) {
    return complete(known_commands, line, known_names).candidates;
  };
  CHECK(after("slots ") == words{"cancel", "move", "moves", "rebalance"});
  CHECK(after("slots re") == words{"rebalance"});
  CHECK(
    after("shard ") == words{"add", "compact", "digest", "lost", "rejoin", "transfer"});
  CHECK(after("shard transfer ") == words{"0", "1"});
  CHECK(after("shard transfer 1 n") == words{"n2", "n10"});
  CHECK(after("shard lost ") == words{"dismiss", "export", "list", "replay", "show"});
  CHECK(after("shard lost list ") == words{"0", "1"});
  CHECK(after("jobs re") == words{"remove", "resume"});
  CHECK(after("rights unset ").empty());
}

TEST_CASE("completion: an empty line offers all commands, the cluster is not asked") {
  const auto result
    = complete(known_commands, "", [](std::string_view, std::string_view) -> words {
        FAIL("asked");
        return {};
      });
  CHECK(result.candidates.size() == known_commands.all().size());
}

TEST_CASE("completion: faults are completed, and members within a target") {
  CHECK(
    complete(known_commands, "inject pa", known_names).candidates
    == words{"partition", "pause"});
  CHECK(
    complete(known_commands, "inject partition n1,n2/n", known_names).candidates
    == words{"n1,n2/n2", "n1,n2/n10"});
  CHECK(
    complete(known_commands, "inject delay n1 --j", known_names).candidates
    == words{"--jitter"});
}

TEST_CASE("completion: the common beginning ends between characters") {
  CHECK(common_beginning({}).empty());
  CHECK(common_beginning({"abc"}) == "abc");
  CHECK(common_beginning({"abc", "abd"}) == "ab");
  CHECK(common_beginning({"abc", "ab"}) == "ab");
  CHECK(common_beginning({"a", "b"}).empty());
  CHECK(common_beginning({"xé", "xè"}) == "x");
}

} // namespace
} // namespace troupe::apps::shell
