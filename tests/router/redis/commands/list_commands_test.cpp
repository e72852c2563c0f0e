// The comparison with a real Redis covers the replies to small lists. These tests cover large ones,
// limits, events and SORT.
#include "actors/base/random.hpp"
#include "router/redis/commands/sort_commands.hpp"
#include "router/redis/commands/summary_commands.hpp"
#include "tests/router/redis/commands/evaluator_fixture.hpp"

#include <deque>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;

namespace {

template <class Texts = std::vector<std::string>>
std::string list_reply_of(const Texts& elements) {
  auto result = std::string{};
  put_array(result, elements.size());
  for (const auto& x : elements)
    put_bulk(result, x);
  return result;
}

struct list_fixture : redis_fixture {
  using redis_fixture::redis_fixture;

  void push_many(std::size_t count, const std::string& element) {
    auto words = std::vector<std::string>{"rpush", "{k}l"};
    words.resize(count + 2, element);
    REQUIRE(reply_to_words(words).starts_with(':'));
  }

  void change_at_random(std::deque<std::string>& model, random_source& random) {
    const auto padding = random.chance(0.2) ? 500U : 40U;
    const auto element = std::string(padding, 'x') + std::to_string(random.below(20));
    const auto size_reply = [&] { return integer_reply(std::int64_t(model.size())); };
    const auto kind = model.size() < 5 ? 0 : random.below(12);
    if (kind < 7) {
      model.insert(kind % 2 == 0 ? model.begin() : model.end(), {element, element});
      REQUIRE(
        reply_to_words({kind % 2 == 0 ? "lpush" : "rpush", "{k}l", element, element})
        == size_reply());
    } else if (kind == 7) {
      REQUIRE(reply_to("rpop {k}l 2") == list_reply_of({model.back(), model.end()[-2]}));
      model.resize(model.size() - 2);
    } else if (kind == 8) {
      REQUIRE(reply_to("rpoplpush {k}l {k}l") == bulk_reply(model.back()));
      std::rotate(model.rbegin(), model.rbegin() + 1, model.rend());
    } else if (kind == 9) {
      const auto found = std::find(model.rbegin(), model.rend(), element);
      const auto count = found == model.rend() ? 0 : 1;
      REQUIRE(reply_to_words({"lrem", "{k}l", "-1", element}) == integer_reply(count));
      model.erase(found.base() - count, found.base());
    } else if (kind == 10) {
      const auto pivot = model[random.below(model.size())];
      model.insert(std::ranges::find(model, pivot) + 1, element);
      REQUIRE(
        reply_to_words({"linsert", "{k}l", "after", pivot, element}) == size_reply());
    } else {
      REQUIRE(reply_to("ltrim {k}l 1 -2") == "+OK\r\n");
      model.pop_front();
      model.pop_back();
    }
  }
};

} // namespace

TEST_CASE_FIXTURE(
  list_fixture, "lists: random commands behave as on a deque, also when cold") {
  auto random = random_source{3};
  auto model = std::deque<std::string>{};
  select(2);
  for (auto step = 0; step < 1'500; ++step) {
    is_always_cold = step % 3 == 0;
    change_at_random(model, random);
    if (step % 100 == 99)
      REQUIRE((reply_to("lrange {k}l 0 -1") == list_reply_of(model)));
  }
  CHECK((reply_to("lpop {k}l 1000000") == list_reply_of(model)));
  CHECK(
    rows.count_parts()
    == 2); // The id of the last family, and the counts of the database.
}

TEST_CASE_FIXTURE(list_fixture, "lists: events are those of Redis") {
  reply_to("rpush {k}l a b c");
  reply_to("lset {k}l 0 b");
  reply_to("lrem {k}l 0 none");
  reply_to("lrem {k}l 0 b");
  reply_to("lmove {k}l {k}m left right");
  reply_to("ltrim {k}m 1 0");
  CHECK(
    take_events()
    == "rpush {k}l, lset {k}l, lrem {k}l, rpush {k}m, lpop {k}l, del {k}l, ltrim {k}m, del {k}m");
}

TEST_CASE_FIXTURE(list_fixture, "lists: a list keeps its expiry until it is empty") {
  reply_to("rpush {k}l a");
  reply_to("pexpire {k}l 500");
  CHECK(reply_to("rpoplpush {k}l {k}l") == bulk_reply("a"));
  push_many(5'000, "b");
  CHECK(reply_to("ltrim {k}l 0 1") == "+OK\r\n");
  CHECK(reply_to("pttl {k}l") == ":500\r\n");
  CHECK(
    reply_to("lmpop 2 {k}no {k}l left count 9")
    == "*2\r\n$4\r\n{k}l\r\n" + list_reply_of({"a", "b"}));
  reply_to("rpush {k}l a");
  CHECK(reply_to("pttl {k}l") == ":-1\r\n");
}

TEST_CASE_FIXTURE(
  list_fixture, "lists: to keep a few of many elements is one small change") {
  push_many(5'000, std::string(500, 'x'));
  reply_to("lset {k}l -2 last");
  CHECK(reply_to("ltrim {k}l -2 -2") == "+OK\r\n");
  CHECK(effects.size() == 2);
  CHECK(rows.count_parts() == 1);
  CHECK(reply_to("lrange {k}l 0 -1") == list_reply_of({"last"}));
}

TEST_CASE_FIXTURE(
  list_fixture, "lists: searches and trims that take too long are refused") {
  const auto large = std::string(mib(5).bytes, 'x');
  for (auto i = 0; i < 40; ++i)
    push_many(1, large);
  const auto other = std::string(large.size(), 'y');
  CHECK(reply_to_words({"lrem", "{k}l", "0", other}).starts_with("-ERR the search"));
  CHECK(reply_to_words({"lpos", "{k}l", large}) == ":0\r\n");
  for (auto i = 0; i < 6; ++i)
    push_many(20'000, std::string(401, 'x'));
  CHECK(reply_to("ltrim {k}l 0 9").starts_with("-ERR too much to remove"));
  CHECK(reply_to("llen {k}l") == ":120040\r\n");
}

TEST_CASE("lists: a pop whose reply is too large removes nothing") {
  auto shard = list_fixture{{.reply_max = kib(1)}};
  shard.push_many(20, std::string(100, 'x'));
  CHECK(shard.reply_to("lpop {k}l 20").starts_with("-ERR the reply exceeds"));
  CHECK(shard.reply_to("lrange {k}l 0 -1").starts_with("-ERR the reply exceeds"));
  CHECK(shard.reply_to("llen {k}l") == ":20\r\n");
  CHECK(shard.reply_to("lpop {k}l 5").starts_with("*5\r\n"));
}

TEST_CASE_FIXTURE(list_fixture, "lists: LPOS counts from either end of many pages") {
  push_many(3'000, "a");
  for (const auto* index : {"10", "1500", "2990"})
    reply_to_words({"lset", "{k}l", index, "b"});
  CHECK(reply_to("lpos {k}l b count 0") == "*3\r\n:10\r\n:1500\r\n:2990\r\n");
  CHECK(reply_to("lpos {k}l b rank -2 count 5") == "*2\r\n:1500\r\n:10\r\n");
  CHECK(reply_to("lpos {k}l b rank -9223372036854775808 count 2").starts_with("*3"));
  CHECK(reply_to("lpos {k}l b rank -1 maxlen 9") == "$-1\r\n");
  CHECK(reply_to("lpos {k}l b rank -1 maxlen 10") == ":2990\r\n");
}

TEST_CASE_FIXTURE(
  list_fixture, "sort: patterns read strings and fields outside database 0") {
  reply_to("rpush {k}l 1 2 3");
  CHECK(
    reply_to("sort {k}l by w*") == "-ERR BY option of SORT denied in Cluster mode.\r\n");
  CHECK(
    reply_to("sort_ro {k}l by none desc limit 1 5 get #") == list_reply_of({"2", "1"}));
  select(1);
  is_always_cold = true;
  reply_to("rpush l 1 2 3");
  reply_to("mset w1 9 w2 -1e3");
  reply_to("hset h2 name ann");
  CHECK(reply_to("sort l by w*") == list_reply_of({"2", "3", "1"}));
  CHECK(
    reply_to("sort_ro l by w* limit 0 2 get h*->name") == "*2\r\n$3\r\nann\r\n$-1\r\n");
  static_cast<void>(take_events());
  CHECK(reply_to("sort l desc get w* store l") == ":3\r\n");
  CHECK(reply_to("lrange l 0 -1") == list_reply_of({"", "-1e3", "9"}));
  CHECK(reply_to("sort none store l") == ":0\r\n");
  CHECK(take_events() == "sortstore l, del l");
}

TEST_CASE_FIXTURE(list_fixture, "sort: it refuses more work than its budget") {
  push_many(1'600'000 / 2, "1");
  push_many(1'600'000 / 2, "1");
  CHECK(reply_to("sort_ro {k}l limit 0 1").starts_with("-ERR too much to sort"));
  CHECK(reply_to("sort_ro {k}l by none limit 5 1") == list_reply_of({"1"}));
}

TEST_CASE("sort: the check of rights learns which option reads other keys") {
  const auto option_of = [](const std::string& line) {
    const auto command = string_evaluator_fixture::encoded(line);
    return std::string{sort_pattern_option(*decode_data_command(command.bytes))};
  };
  CHECK(option_of("sort a by none get # store b*").empty());
  CHECK(option_of("sort a by w* by none") == "BY");
  CHECK(option_of("sort_ro a get x*") == "GET");
  CHECK(option_of("rpush a by w*").empty());
}

TEST_CASE_FIXTURE(
  list_fixture, "summary: it shows the start of a value, and counts no hit") {
  push_many(1'000, std::string(300, 'x'));
  const auto reply = query(encode(summary_of_key("{k}l"))).value_or("");
  CHECK(reply.starts_with("*13\r\n$4\r\nlist\r\n:-1\r\n:1000\r\n$203\r\n"));
  CHECK(query(encode(summary_of_key("{k}none"))) == "*0\r\n");
  CHECK(commands.statistics().of(0) == key_counts{});
}
