#include "actors/base/random.hpp"
#include "tests/router/redis/commands/shown_reply.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace troupe::router {

using namespace troupe::router::redis;

namespace {

struct sorted_set_fixture : shown_reply_fixture {
  using shown_reply_fixture::shown_reply_fixture;

  /// The member "m7" has the score 7.
  void fill(const std::string& key, int from, int to) {
    while (from < to) {
      auto words = std::vector<std::string>{"zadd", key};
      for (const auto end = std::min(to, from + 500); from < end; ++from)
        words.insert(words.end(), {std::to_string(from), fmt::format("m{}", from)});
      REQUIRE(reply_to_words(words).starts_with(':'));
    }
  }

  /// Returns the strings of a reply whose arrays are flattened. They must have no spaces.
  std::vector<std::string> strings_of(const std::string& line) {
    auto text = ask(line);
    std::ranges::replace_if(
      text, [](char c) { return c == '*' || c == '[' || c == ']'; }, ' ');
    auto stream = std::istringstream{text};
    return {
      std::istream_iterator<std::string>{stream}, std::istream_iterator<std::string>{}};
  }
};

/// Sends random commands to one key, and compares it with standard containers.
class sorted_set_model {
public:
  sorted_set_model(std::uint64_t seed, std::uint64_t member_count, bool is_cold)
      : random_{seed}, member_count_{member_count} {
    shard_.select(0);
    shard_.is_always_cold = is_cold;
  }

  void step() {
    const auto what = random_.below(100);
    if (what < 55)
      add();
    else if (what < 70)
      remove();
    else if (what < 73)
      remove_range();
    else
      look();
  }

  void check_all() {
    CHECK(shard_.ask("zrange {k} 0 -1 withscores") == shown(0, order_.size()));
  }

  /// Removes the members one by one, so that the family lives until the last.
  void drain() {
    CHECK(shard_.ask("zadd {k} 0 last") == ":1");
    while (!scores_.empty())
      erase(std::string{scores_.begin()->first}); // A copy, because the entry goes.
    CHECK(shard_.rows.count_parts() <= 2); // A bucket, and the last family of the slot.
    CHECK(shard_.ask("zrem {k} last") == ":1");
    CHECK(shard_.rows.count_parts() <= 1);
    CHECK(shard_.ask("exists {k}") == ":0");
  }

private:
  std::string draw_member() {
    const auto number = random_.below(member_count_);
    return std::string(number % 23 == 0 ? 110 + number % 400 : 1, 'm')
           + std::to_string(number);
  }

  void forget(const std::string& member) {
    if (const auto found = scores_.find(member); found != scores_.end()) {
      order_.erase({found->second, member});
      scores_.erase(found);
    }
  }

  [[nodiscard]] auto at(std::size_t rank) const {
    return std::next(order_.begin(), static_cast<std::ptrdiff_t>(rank));
  }

  [[nodiscard]] std::string shown(std::size_t from, std::size_t to) const {
    auto result = std::string{"*["};
    for (auto i = at(from), end = at(to); i != end; ++i)
      result += fmt::format("{}{} {}", result.size() > 2 ? " " : "", i->second, i->first);
    return result + "]";
  }

  void add() {
    auto line = std::string{"zadd {k}"};
    const auto before = scores_.size();
    for (auto left = random_.between(1, 8); left > 0; --left) {
      const auto member = draw_member();
      const auto score = static_cast<int>(random_.below(200)) - 100;
      line += fmt::format(" {} {}", score, member);
      forget(member);
      scores_[member] = score;
      order_.emplace(score, member);
    }
    REQUIRE(shard_.ask(line) == fmt::format(":{}", scores_.size() - before));
  }

  void erase(const std::string& member) {
    REQUIRE(
      shard_.ask("zrem {k} " + member) == fmt::format(":{}", scores_.count(member)));
    forget(member);
  }

  void remove() { erase(draw_member()); }

  void remove_range() {
    if (order_.empty())
      return;
    const auto is_most = random_.chance(0.05);
    const auto from = random_.below(is_most ? order_.size() / 8 + 1 : order_.size());
    const auto count = std::min(
      order_.size() - from, 1 + (is_most ? order_.size() * 3 / 4 : random_.below(40)));
    REQUIRE(
      shard_.ask(fmt::format("zremrangebyrank {{k}} {} {}", from, from + count - 1))
      == fmt::format(":{}", count));
    for (auto i = std::size_t{0}; i < count; ++i)
      forget(std::string{at(from)->second});
  }

  void look() {
    const auto member = draw_member();
    const auto found = scores_.find(member);
    if (found == scores_.end()) {
      REQUIRE(shard_.ask("zscore {k} " + member) == "$-1");
      return;
    }
    const auto score = found->second;
    const auto rank_of = [this](int of, const std::string& name) {
      return static_cast<std::size_t>(
        std::distance(order_.begin(), order_.lower_bound({of, name})));
    };
    REQUIRE(shard_.ask("zscore {k} " + member) == std::to_string(score));
    REQUIRE(
      shard_.ask("zrank {k} " + member) == fmt::format(":{}", rank_of(score, member)));
    REQUIRE(
      shard_.ask(fmt::format("zrangebyscore {{k}} ({} {} withscores", score, score + 3))
      == shown(rank_of(score + 1, ""), rank_of(score + 4, "")));
  }

  shown_reply_fixture shard_;
  random_source random_;
  std::uint64_t member_count_;
  std::map<std::string, int> scores_;
  std::set<std::pair<int, std::string>> order_;
};

} // namespace

TEST_CASE("sorted sets: random commands agree with a model, and leave no row behind") {
  for (const auto is_cold : {false, true}) {
    for (const auto member_count : {20U, 150U, 4'000U}) {
      CAPTURE(is_cold);
      CAPTURE(member_count);
      auto model = sorted_set_model{member_count, member_count, is_cold};
      for (auto i = 1; i <= (is_cold ? 700 : 2'000); ++i) {
        model.step();
        if (i % 100 == 0)
          model.check_all();
      }
      model.drain();
    }
  }
}

TEST_CASE_FIXTURE(sorted_set_fixture, "sorted sets: a small one is one row") {
  select(0);
  fill("{k}", 0, 20);
  CHECK(rows.all().size() == 1);
}

TEST_CASE_FIXTURE(
  sorted_set_fixture, "sorted sets: a member costs a few pages at any size") {
  fill("z", 0, 20'000);
  for (const auto* line :
       {"zadd z 7777.5 new", "zrank z m12345", "zpopmin z", "zrem z m99"}) {
    CAPTURE(line);
    static_cast<void>(rows.take_read_bytes());
    CHECK_FALSE(reply_to(line).starts_with('-'));
    CHECK(rows.take_read_bytes() < 24'000); // The set has over 600 kB.
    CHECK(effects.size() < 16);
  }
}

TEST_CASE_FIXTURE(sorted_set_fixture, "sorted sets: cold rows come in few rounds") {
  fill("z", 0, 5'000);
  is_always_cold = true;
  for (const auto* line :
       {"zrange z 0 -1", "zscan z 0 count 5000", "zinterstore y 2 z z",
        "zrandmember z 500", "zremrangebyscore z 1000 2000"}) {
    CAPTURE(line);
    CHECK_FALSE(reply_to(line).starts_with('-'));
    CHECK(rows.take_load_count() < 30);
  }
  CHECK(ask("zcard z") == ":3999");
  CHECK(ask("zscore y m4999") == "9998");
}

TEST_CASE_FIXTURE(sorted_set_fixture, "sorted sets: a scan finds all members that stay") {
  fill("z", 0, 300);
  auto seen = std::set<std::string>{};
  auto cursor = std::string{"0"};
  auto calls = 0;
  do {
    const auto part = strings_of("zscan z " + cursor);
    cursor = part.at(0);
    REQUIRE(std::stoull(cursor) < std::uint64_t{1} << 53);
    for (auto i = std::size_t{1}; i < part.size(); i += 2)
      seen.insert(part[i]);
    // Buckets split and merge, and members move to the front of the order.
    if (++calls % 10 == 3)
      fill("z", 1'000, 3'000);
    if (calls % 10 == 6)
      for (auto from = 1'000; from < 3'000; from += 200)
        reply_to(fmt::format("zremrangebyscore z {} ({}", from, from + 200));
    reply_to(fmt::format("zadd z {} m{}", -calls, 299 - calls % 300));
  } while (cursor != "0" && calls < 1'000);
  CHECK(cursor == "0");
  CHECK(calls > 10);
  for (auto i = 0; i < 300; ++i)
    CHECK(seen.contains(fmt::format("m{}", i)));
}

TEST_CASE_FIXTURE(
  sorted_set_fixture, "sorted sets: random members are fair, and differ") {
  fill("z", 0, 200);
  const auto different = strings_of("zrandmember z 150");
  CHECK(std::set(different.begin(), different.end()).size() == 150);
  auto counts = std::map<std::string, int>{};
  for (const auto& x : strings_of("zrandmember z -20000"))
    ++counts[x];
  CHECK(counts.size() == 200);
  CHECK(std::ranges::all_of(
    counts, [](const auto& x) { return x.second > 50 && x.second < 160; }));
  CHECK(ask("zrandmember z -250001").starts_with("-ERR the command would handle more"));
}

TEST_CASE("sorted sets: a reply that is too large is refused, and pops nothing") {
  auto shard = sorted_set_fixture{{.reply_max = kib(1)}};
  shard.fill("z", 0, 400);
  for (const auto* line :
       {"zrange z 0 -1", "zpopmin z 300", "zunion 1 z", "zrandmember z -999"})
    CHECK(shard.ask(line).starts_with("-ERR the reply exceeds"));
  CHECK(shard.reply_to("zscan z 0 count 400").size() < 1'024);
  CHECK(shard.ask("zcard z") == ":400");
}

TEST_CASE_FIXTURE(sorted_set_fixture, "sorted sets: changes keep the expiry") {
  fill("z", 0, 2);
  reply_to("expire z 100");
  fill("z", 2, 900);
  CHECK(ask("zremrangebyrank z 0 -201") == ":700"); // Into a new family.
  CHECK(ask("ttl z") == ":100");
  CHECK(ask("zrank z m800") == ":100");
}

TEST_CASE_FIXTURE(sorted_set_fixture, "sorted sets: only changes are notified") {
  for (const auto* line :
       {"zadd z 1 a 2 b 3 c 4 d", "zadd z 1 a", "zincrby z 1 a", "zrem z none",
        "zrem z a", "zunionstore y 1 z", "zrangestore y z 5 6", "zdiffstore y 1 none",
        "zpopmax z", "zremrangebylex z - +"})
    reply_to(line);
  CHECK(
    take_events()
    == "zadd z, zincr z, zrem z, zunionstore y, del y, zpopmax z, zremrangebylex z, del z");
}

TEST_CASE_FIXTURE(
  sorted_set_fixture, "sorted sets: a result that replaces a key is not new") {
  select(0);
  fill("{k}", 0, 500);
  fill("{k}y", 0, 1);
  notes.wanted = static_cast<std::uint16_t>(event_class::new_key);
  static_cast<void>(take_events());
  CHECK(ask("zunionstore {k} 1 {k}y") == ":1");
  CHECK(ask("zunionstore {k}z 1 {k}y") == ":1");
  CHECK(take_events() == "new {k}z");
  CHECK(rows.count_parts() == 1); // The last family of the slot.
}

} // namespace troupe::router
