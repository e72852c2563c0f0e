// The comparison with a real Redis covers the replies to small sets. These tests cover large ones,
// scans, chance and limits.
#include "actors/base/random.hpp"
#include "router/redis/protocol/read_reply.hpp"
#include "tests/router/redis/commands/evaluator_fixture.hpp"

#include <iterator>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;

namespace {

using set_model = std::set<std::string>;

std::vector<std::string> set_texts_in(std::string_view reply) {
  const auto parsed = read_reply(reply);
  REQUIRE(parsed);
  auto result = std::vector<std::string>{};
  for (const auto& x : std::get<resp_array>(*parsed))
    result.push_back(std::get<std::string>(x));
  return result;
}

struct set_fixture : redis_fixture {
  using redis_fixture::redis_fixture;
  random_source random{5};

  set_model members_from(const std::string& line) {
    const auto texts = set_texts_in(reply_to(line));
    auto result = set_model{texts.begin(), texts.end()};
    REQUIRE(result.size() == texts.size());
    return result;
  }

  std::string
  apply_to(const char* command, const std::string& key, const set_model& members) {
    auto words = std::vector<std::string>{command, key};
    words.insert(words.end(), members.begin(), members.end());
    return reply_to_words(words);
  }

  /// One in ten is too long for its page.
  set_model fill(const std::string& key, std::size_t count) {
    auto result = set_model{};
    while (result.size() < count) {
      const auto number = random.below(6'000);
      result.insert(
        std::string(number % 10 == 0 ? 200 : 1, 'm') + std::to_string(number));
    }
    apply_to("sadd", key, result);
    return result;
  }
};

} // namespace

TEST_CASE_FIXTURE(set_fixture, "sets: algebra is right for similar and unequal sizes") {
  select(1);
  is_always_cold = true;
  const auto a = fill("a", 3'000);
  for (const auto size : {20U, 2'000U}) {
    const auto b = fill("b", size);
    auto common = set_model{};
    auto only_a = a;
    auto only_b = b;
    auto any = a;
    for (const auto& x : b) {
      any.insert(x);
      if (only_a.erase(x) > 0)
        common.insert(only_b.extract(x));
    }
    CHECK((members_from("sinter a b a") == common));
    CHECK((members_from("sunion a none b") == any));
    CHECK((members_from("sdiff a b") == only_a));
    CHECK((members_from("sdiff b a none") == only_b));
    CHECK(members_from("sdiff a b a").empty());
    CHECK(reply_to("sintercard 2 a b") == integer_reply(std::int64_t(common.size())));
    CHECK(reply_to("sintercard 2 a b limit 3") == ":3\r\n");
    CHECK(reply_to("sunionstore b a b") == integer_reply(std::int64_t(any.size())));
    CHECK((members_from("smembers b") == any));
    CHECK(apply_to("srem", "b", any) == integer_reply(std::int64_t(any.size())));
  }
  CHECK(reply_to("sinterstore a a none") == ":0\r\n");
  CHECK(
    rows.count_parts()
    == 2); // The id of the last family, and the counts of the database.
}

TEST_CASE_FIXTURE(
  set_fixture, "sets: a scan finds all members that stay, while others change") {
  const auto staying = fill("{k}s", 2'000);
  auto seen = std::multiset<std::string>{};
  auto cursor = std::string{"0"};
  auto calls = 0;
  do {
    auto passing = set_model{};
    for (auto i = 0; i < 300; ++i)
      passing.insert("p" + std::to_string(random.below(2'000)));
    apply_to(calls++ % 10 < 5 ? "sadd" : "srem", "{k}s", passing);
    const auto reply = reply_to("sscan {k}s " + cursor + " count 100 match m*");
    const auto array_at = reply.find('*', 1);
    cursor = set_texts_in("*1" + reply.substr(2, array_at - 2)).at(0);
    for (const auto& x : set_texts_in(reply.substr(array_at)))
      seen.insert(x);
  } while (cursor != "0");
  CHECK(calls > 20);
  CHECK(std::ranges::equal(seen, staying));
}

TEST_CASE_FIXTURE(set_fixture, "sets: SPOP returns each member once") {
  const auto all = fill("{k}s", 3'000);
  is_always_cold = true;
  auto popped = set_model{};
  for (const auto count : {1U, 50U, 2'000U, 949U}) {
    const auto before = popped.size();
    popped.merge(members_from("spop {k}s " + std::to_string(count)));
    CHECK(popped.size() == before + count);
  }
  CHECK((popped == all));
  CHECK(take_events().ends_with("spop {k}s, del {k}s"));
  CHECK(rows.count_parts() == 1);
}

TEST_CASE_FIXTURE(set_fixture, "sets: all members have the same chance") {
  fill("{k}s", 200);
  for (const auto* count : {"5", "50", "-50"}) {
    auto drawn = std::map<std::string, int>{};
    for (auto total = 0; total < 20'000;)
      for (const auto& x :
           set_texts_in(reply_to(std::string{"srandmember {k}s "} + count))) {
        ++drawn[x];
        ++total;
      }
    CHECK(drawn.size() == 200);
    CHECK(std::ranges::all_of(
      drawn, [](const auto& x) { return x.second > 55 && x.second < 150; }));
  }
}

TEST_CASE_FIXTURE(set_fixture, "sets: few integers ascend, as in Redis") {
  reply_to("sadd {k}s 10 -3 9 100");
  CHECK(
    set_texts_in(reply_to("smembers {k}s"))
    == std::vector<std::string>{"-3", "9", "10", "100"});
  CHECK(
    reply_to("sscan {k}s 7 count 1") == "*2\r\n$1\r\n0\r\n" + reply_to("smembers {k}s"));
  speak_resp3();
  CHECK(reply_to("sunion {k}s").starts_with("~4\r\n$2\r\n-3\r\n"));
}

TEST_CASE_FIXTURE(set_fixture, "sets: a member that is there already changes nothing") {
  const auto all = fill("{k}s", 1'000);
  CHECK(take_events() == "sadd {k}s");
  CHECK(apply_to("sadd", "{k}s", all) == ":0\r\n");
  CHECK(effects.empty());
  CHECK(take_events().empty());
}

TEST_CASE_FIXTURE(set_fixture, "sets: a result that replaces a key makes no new key") {
  notes.wanted = static_cast<std::uint16_t>(event_class::new_key);
  reply_to("sadd {k}s 1");
  for (const auto* line :
       {"sunionstore {k}t {k}s", "sort {k}s store {k}t", "sdiffstore {k}t {k}s"})
    CHECK(reply_to(line) == ":1\r\n");
  CHECK(take_events() == "new {k}s, new {k}t");
}

TEST_CASE("sets: replies that are too large are refused, and remove nothing") {
  auto shard = set_fixture{{.reply_max = kib(4)}};
  shard.fill("{k}s", 1'000);
  for (const auto* line :
       {"smembers {k}s", "sunion {k}s", "spop {k}s 900", "spop {k}s 1000",
        "srandmember {k}s -9223372036854775807"})
    CHECK(shard.reply_to(line).starts_with("-ERR the reply exceeds"));
  CHECK(shard.reply_to("sunionstore {k}s {k}s").starts_with("-ERR the result exceeds"));
  CHECK(shard.reply_to("scard {k}s") == ":1000\r\n");
}
