#include "actors/base/random.hpp"
#include "router/redis/commands/blocking.hpp"
#include "tests/router/redis/commands/shown_reply.hpp"

#include <cstdint>
#include <map>
#include <string>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace troupe::router {

using namespace troupe::router::redis;

namespace {

struct stream_fixture : shown_reply_fixture {
  using shown_reply_fixture::shown_reply_fixture;

  /// Adds the ids from 1-0 on.
  void fill(const std::string& key, int count, const std::string& value = "v") {
    for (auto i = 1; i <= count; ++i)
      REQUIRE(
        reply_to_words({"xadd", key, std::to_string(i), "f", value}).starts_with('$'));
  }
};

/// Sends random commands to one stream with one group, and compares it with standard containers.
class stream_model {
public:
  stream_model(std::uint64_t seed, bool is_cold) : random_{seed} {
    shard_.select(0);
    shard_.is_always_cold = is_cold;
    // The neighbours of the group must not be affected.
    for (const auto* name : {"f", "g", "h"})
      shard_.reply_to(fmt::format("xgroup create {{k}} {} 0 mkstream", name));
  }

  void step() {
    const auto what = random_.below(1'000);
    if (what < 550)
      add();
    else if (what < 700)
      read();
    else if (what < 780)
      acknowledge();
    else if (what < 900)
      claim();
    else if (what < 985)
      remove();
    else if (what < 995)
      trim();
    else
      remove_consumer();
  }

  void check_all() {
    CHECK(shard_.ask("xrange {k} - +") == shown_entries(0, entries_.size()));
    CHECK(shard_.ask("xpending {k} g - + 100000") == shown_pending({}));
    const auto name = draw_consumer();
    CHECK(shard_.ask("xpending {k} g - + 100000 " + name) == shown_pending(name));
    CHECK(shard_.ask("xpending {k} h") == "*[:0 $-1 $-1 *-1]");
  }

  void drain() {
    CHECK(shard_.rows.count_parts() > 20);
    for (const auto* name : {"g", "f", "h"})
      CHECK(shard_.ask(fmt::format("xgroup destroy {{k}} {}", name)) == ":1");
    CHECK(shard_.ask("xtrim {k} maxlen 0") == fmt::format(":{}", entries_.size()));
    CHECK(shard_.rows.count_parts() == 1); // The last family of the slot.
  }

private:
  struct delivery {
    std::string consumer;
    int count = 1;
  };

  std::string draw_consumer() {
    const auto number = random_.below(5);
    return std::string(number == 0 ? 500 : 1, 'c') + std::to_string(number);
  }

  std::uint64_t draw_id() { return random_.between(1, last_id_ + 1); }

  [[nodiscard]] std::string shown_entries(std::uint64_t after, std::size_t count) const {
    auto result = std::string{"*["};
    for (auto i = entries_.upper_bound(after); i != entries_.end() && count-- > 0; ++i)
      result += fmt::format(
        "{}*[{}-0 *[f {}]]", result.size() > 2 ? " " : "", i->first, i->second);
    return result + "]";
  }

  [[nodiscard]] std::string shown_pending(const std::string& consumer) const {
    auto result = std::string{"*["};
    for (const auto& [id, x] : pending_)
      if (consumer.empty() || consumer == x.consumer)
        result += fmt::format(
          "{}*[{}-0 {} :0 :{}]", result.size() > 2 ? " " : "", id, x.consumer, x.count);
    return result + "]";
  }

  void add() {
    const auto size = random_.chance(0.05) ? 600 : random_.between(1, 40);
    const auto& value = entries_[++last_id_] = std::string(size, 'v');
    REQUIRE(
      shard_.ask(fmt::format("xadd {{k}} {} f {}", last_id_, value))
      == fmt::format("{}-0", last_id_));
  }

  void read() {
    const auto name = draw_consumer();
    auto count = random_.between(1, 8);
    const auto entries = shown_entries(delivered_id_, count);
    REQUIRE(
      shard_.ask(
        fmt::format("xreadgroup group g {} count {} streams {{k}} >", name, count))
      == (entries == "*[]" ? "*-1" : "*[*[{k} " + entries + "]]"));
    for (auto i = entries_.upper_bound(delivered_id_); i != entries_.end() && count-- > 0;
         ++i) {
      delivered_id_ = i->first;
      pending_[i->first] = {name};
    }
  }

  void acknowledge() {
    const auto id = draw_id();
    const auto reply = shard_.ask(fmt::format("xack {{k}} g {}", id));
    REQUIRE(reply == fmt::format(":{}", pending_.erase(id)));
  }

  void claim() {
    const auto id = draw_id();
    const auto name = draw_consumer();
    if (!entries_.contains(id))
      pending_.erase(id);
    const auto found = pending_.find(id);
    REQUIRE(
      shard_.ask(fmt::format("xclaim {{k}} g {} 0 {}", name, id))
      == shown_entries(id - 1, found == pending_.end() ? 0 : 1));
    if (found != pending_.end())
      found->second = {name, found->second.count + 1};
  }

  void remove() {
    const auto id = draw_id();
    const auto reply = shard_.ask(fmt::format("xdel {{k}} {}", id));
    REQUIRE(reply == fmt::format(":{}", entries_.erase(id)));
  }

  void trim() {
    const auto id = draw_id() / 3;
    const auto count
      = std::erase_if(entries_, [id](const auto& x) { return x.first < id; });
    REQUIRE(
      shard_.ask(fmt::format("xtrim {{k}} minid {}", id)) == fmt::format(":{}", count));
  }

  void remove_consumer() {
    const auto name = draw_consumer();
    const auto count
      = std::erase_if(pending_, [&](const auto& x) { return x.second.consumer == name; });
    REQUIRE(shard_.ask("xgroup delconsumer {k} g " + name) == fmt::format(":{}", count));
  }

  shown_reply_fixture shard_;
  random_source random_;
  std::uint64_t last_id_ = 0;
  std::uint64_t delivered_id_ = 0;
  std::map<std::uint64_t, std::string> entries_;
  std::map<std::uint64_t, delivery> pending_;
};

} // namespace

TEST_CASE("streams: random commands agree with a model, and leave no row behind") {
  for (const auto is_cold : {false, true}) {
    CAPTURE(is_cold);
    auto model = stream_model{is_cold ? 1U : 2U, is_cold};
    for (auto i = 1; i <= (is_cold ? 2'000 : 4'000); ++i) {
      model.step();
      if (i % 200 == 0)
        model.check_all();
    }
    model.drain();
  }
}

TEST_CASE_FIXTURE(
  stream_fixture, "streams: new ids follow the clock, but never go back") {
  CHECK(ask("xadd x * a b") == fmt::format("{}-0", noon));
  now = noon - 5;
  CHECK(ask("xadd x * a b") == fmt::format("{}-1", noon));
  now = noon + 5;
  CHECK(ask("xadd x * a b") == fmt::format("{}-0", noon + 5));
}

TEST_CASE_FIXTURE(stream_fixture, "streams: approximate trimming removes whole nodes") {
  fill("x", 550);
  check_dialogue(R"(
xtrim x maxlen ~ 451 => :0
xtrim x maxlen ~ 450 => :100
xtrim x maxlen ~ 0 limit 199 => :100
xdel x 201 202 => :2
xtrim x minid ~ 350 => :98
xadd x maxlen ~ 151 551 f v => 551-0
xlen x => :151
xtrim x maxlen ~ 0 => :151
)");
  fill("long", 10, std::string(1'500, 'v')); // Two in each node.
  CHECK(ask("xtrim long maxlen ~ 5") == ":4");
}

TEST_CASE_FIXTURE(
  stream_fixture, "streams: trimming most entries rewrites only the rest") {
  fill("x", 10'200);
  reply_to("xgroup create x g 0");
  reply_to("xreadgroup group g ann count 50 streams x >");
  reply_to("expire x 100");
  static_cast<void>(rows.take_read_bytes());
  CHECK(ask("xadd x maxlen 10300 10201 f v") == "10201-0");
  CHECK(rows.take_read_bytes() < 16'000); // The stream has over 200 kB.
  is_always_cold = true;
  CHECK(ask("xtrim x maxlen 101") == ":10100");
  CHECK(effects.size() < 30);
  CHECK(rows.count_parts() < 30);
  check_dialogue(R"(
xrange x - + count 1 => *[*[10101-0 *[f v]]]
xpending x g => *[:50 1-0 50-0 *[*[ann 50]]]
ttl x => :100
)");
}

TEST_CASE_FIXTURE(stream_fixture, "streams: idle times count from the last delivery") {
  fill("x", 3);
  reply_to("xgroup create x g 0");
  reply_to("xreadgroup group g ann count 2 streams x >");
  now += 1'000;
  reply_to("xreadgroup group g bob streams x >");
  now += 500;
  check_dialogue(R"(
xinfo consumers x g => *[*[name ann pending :2 idle :1500] *[name bob pending :1 idle :500]]
xpending x g idle 501 (1 + 9 => *[*[2-0 ann :1500 :1]]
xautoclaim x g cy 1500 0 count 1 justid => *[2-0 *[1-0] *[]]
xclaim x g cy 501 2 3 idle 70 retrycount 9 justid => *[2-0]
xreadgroup group g bob streams x 0 => *[*[x *[*[3-0 *[f v]]]]]
xpending x g - + 9 => *[*[1-0 cy :0 :1] *[2-0 cy :70 :9] *[3-0 bob :0 :2]]
)");
  CHECK(
    ask("xinfo stream x full count 1")
      .ends_with(fmt::format(
        "*[name cy seen-time :{0} pel-count :2 pending *[*[1-0 :{0} :1]]]]]]]", now)));
}

TEST_CASE_FIXTURE(stream_fixture, "streams: a reader that finds nothing wakes nobody") {
  reply_to("xgroup create x g $ mkstream");
  CHECK(take_notes(note_kind::ready) == "x");
  CHECK(ask("xreadgroup group g ann streams x >") == "*-1");
  CHECK(effects.empty());
  reply_to("xreadgroup group g ann block 0 streams x >");
  CHECK(effects.empty());
  CHECK(take_notes(note_kind::ready).empty());
}

TEST_CASE_FIXTURE(
  stream_fixture, "streams: a failing XREADGROUP delivers from no stream") {
  fill("x", 1);
  reply_to("xgroup create x g 0");
  CHECK(ask("xreadgroup group g ann streams x none > >").starts_with("-NOGROUP"));
  CHECK(effects.empty());
}

TEST_CASE("streams: readers get what fits into a reply, and the rest next time") {
  auto shard = stream_fixture{{.reply_max = kib(1)}};
  shard.fill("x", 5, std::string(300, 'v'));
  shard.reply_to("xgroup create x g 0");
  CHECK(shard.ask("xrange x - +").starts_with("-ERR the reply exceeds"));
  CHECK(shard.ask("xinfo stream x full").starts_with("-ERR the reply exceeds"));
  CHECK(shard.reply_to("xread streams x 0").starts_with("*1\r\n*2\r\n$1\r\nx\r\n*3\r\n"));
  for (auto id = 1; id <= 5; ++id) {
    CHECK(shard.reply_to("xreadgroup group g ann streams x >").size() < 1'024);
    CHECK(shard.ask("xpending x g").starts_with(fmt::format("*[:{0} 1-0 {0}-0", id)));
  }
  CHECK(shard.ask("xclaim x g bob 0 1 2 3 4 5").starts_with("-ERR the reply exceeds"));
  CHECK(shard.effects.empty());
  CHECK(shard.ask("xautoclaim x g bob 0 0").starts_with("*[2-0 *[*[1-0"));
}

TEST_CASE_FIXTURE(stream_fixture, "streams: only changes are notified") {
  for (const auto* line :
       {"xadd x 1 a b", "xadd x maxlen 1 2 a b", "xtrim x maxlen 1",
        "xgroup create x g 0", "xreadgroup group g ann streams x >", "xack x g 2",
        "xgroup delconsumer x g ann", "xgroup delconsumer x g ann", "xgroup setid x g $",
        "xgroup destroy x g", "xdel x 1", "xdel x 2", "xsetid x 3"})
    reply_to(line);
  CHECK(
    take_events()
    == "xadd x, xadd x, xtrim x, xgroup-create x, xgroup-createconsumer x, "
       "xgroup-delconsumer x, xgroup-setid x, xgroup-destroy x, xdel x, xsetid x");
}

} // namespace troupe::router
