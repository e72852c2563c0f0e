#include "router/actors/entities/active_entity.hpp"
#include "router/actors/entities/entity_set.hpp"
#include "router/calls/entity_key.hpp"
#include "tests/router/actors/entities/entity_fixture.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::test;
using namespace std::chrono_literals;

TEST_CASE("entity_rows: what is written is read again, and only once") {
  auto rows = slot_rows{};
  const auto call = call_number(3);
  const auto what = entity_write{
    std::nullopt,
    "state",
    {{"order/1", "row"}},
    {{call, 0, "message"}},
    {{call, "reply"}}};
  CHECK(rows.execute(to_write(some_entity, what, 99)) == 1);
  const auto found = rows.fetch({true, {call_number(2), call}, {}});
  CHECK(found.state.version == 1);
  CHECK(found.state.bytes == "state");
  CHECK(found.replies == std::vector<std::optional<std::string>>{std::nullopt, "reply"});
  const auto apps = storage::slot_space{slot{0}, storage::space::app};
  CHECK(rows.get(apps, row_key(some_entity, "order/1"))->bytes == "row");
  CHECK(rows.get(apps, reply_key(some_entity, call))->expire_at_ms == 99);
  CHECK(rows.rows.size() == 4);

  auto again = what;
  CHECK(!rows.execute(to_write(some_entity, again, 99))); // There is a state.
  again.version = 1;
  CHECK(!rows.execute(to_write(some_entity, again, 99))); // There is a reply.
  again.replies.clear();
  CHECK(rows.execute(to_write(some_entity, again, 99)));
}

TEST_CASE("entity_rows: no two entities share a row") {
  const auto names = std::vector<entity_name>{
    {"a.B", ""},
    {"a.B", "r"},
    {"a.B", "rx"},
    {"a.B", std::string{"\0", 1}},
    {"a.Br", ""}};
  auto keys = std::set<std::string>{};
  for (const auto& x : names) {
    CHECK(keys.insert(state_key(x)).second);
    CHECK(keys.insert(recent_replies_key(x)).second);
    CHECK(keys.insert(row_key(x, "")).second);
    CHECK(keys.insert(row_key(x, "x")).second);
    CHECK(keys.insert(reply_key(x, call_number(1))).second);
  }
}

TEST_CASE("entity_key: a text field is found in any message") {
  // Field 1: 300; field 2: "ab"; field 3: fixed32; field 4: fixed64; field 2 again: "x".
  const auto message = std::string{"\x08\xac\x02\x12\x02"
                                   "ab\x1d"
                                   "1234!12345678\x12\x01x"};
  CHECK(entity_key(message, 2) == "x");
  CHECK(entity_key(message.substr(0, message.size() - 3), 2) == "ab");
  CHECK(entity_key(message, 5).empty());
  CHECK(entity_key(message, 1).empty()); // Is no text.
  for (std::size_t size = 0; size < 7; ++size)
    CHECK(entity_key(std::string_view{message}.substr(0, size), 2).empty());
  CHECK(entity_key("\x12\xff\xff\xff\xff\x0f", 2).empty());
}

TEST_CASE("entity_set: idle entities leave, those with calls stay") {
  auto around = test_surroundings{};
  auto& config = around.config;
  auto now = time_point{1h};
  auto all = entity_set<activation>{"test.Counter", around, {}};
  static_cast<void>(all.at("busy", now).call({.id = call_number(1)}, now));
  static_cast<void>(all.at("idle", now));
  static_cast<void>(all.at("used", now));
  now += config.idle_after / 2;
  static_cast<void>(all.at("used", now));
  all.passivate(now);
  CHECK(all.size() == 3);
  now += config.idle_after / 2;
  all.passivate(now);
  CHECK(all.list("busy", 1).size() == 1);
  CHECK(all.list("idle", 1).empty());
  CHECK(all.size() == 2);
}

TEST_CASE("entity_set: beyond the bytes, the oldest leave first") {
  auto around = test_surroundings{};
  auto& config = around.config;
  config.bytes_max = kib(30).bytes;
  const auto now = time_point{1h};
  auto all = entity_set<activation>{"test.Counter", around, {}};
  for (const auto* key : {"a", "b", "c"}) {
    auto& x = all.at(key, now);
    static_cast<void>(x.call({.id = call_number(1)}, now));
    static_cast<void>(x.fetched({1, std::string(10'000, 'x')}, {}, now));
    static_cast<void>(x.ended({"ok"}, now));
    static_cast<void>(x.checked(1, now));
    all.changed(x);
  }
  CHECK(all.bytes() > 30'000);
  all.passivate(now);
  CHECK(all.list("a", 1).empty());
  CHECK(all.size() == 2);
  CHECK(all.bytes() < 30 * 1'024);
}

TEST_CASE("entity_set: entities with calls are listed first, and then by their keys") {
  const auto around = test_surroundings{};
  const auto now = time_point{1h};
  auto all = entity_set<activation>{"test.Counter", around, {}};
  for (const auto* key : {"c", "a", "z", "b"})
    static_cast<void>(all.at(key, now));
  static_cast<void>(all.at("z", now).call({.id = call_number(1)}, now));
  auto keys = std::string{};
  for (const auto* x : all.list({}, 3))
    keys += x->name().key;
  CHECK(keys == "zab");
}

namespace {

/// Two services of one node.
struct sharing_sets {
  static constexpr auto bytes_max = std::size_t{1} << 20;

  /// Uses new entities for a second, and evicts when a host would.
  void use(entity_set<activation>& which, int count) {
    for (auto i = 0; i < count; ++i) {
      static_cast<void>(which.at(std::to_string(++last_key), now));
      if (which.lacks_memory())
        which.passivate(now);
      most_bytes = std::max(most_bytes, memory->used_bytes());
    }
    now += 1s;
    first.passivate(now);
    second.passivate(now);
  }

  test_surroundings around;
  std::shared_ptr<entity_memory> memory = std::make_shared<entity_memory>(bytes_max);
  entity_set<activation> first{"test.First", around, {}, memory};
  entity_set<activation> second{"test.Second", around, {}, memory};
  time_point now{1h};
  int last_key = 0;
  std::size_t most_bytes = 0;
};

} // namespace

TEST_CASE_FIXTURE(
  sharing_sets, "entity_set: a busy service takes the memory of an idle one") {
  use(first, 2'000);
  CHECK(first.bytes() > bytes_max * 9 / 10);
  for (auto i = 0; i < 12; ++i)
    use(second, 2'000);
  CHECK(first.size() == 0);
  CHECK(second.bytes() > bytes_max * 8 / 10);
  CHECK(most_bytes <= bytes_max + bytes_max / 8);
}

TEST_CASE_FIXTURE(
  sharing_sets, "entity_set: a few entities in use outlast a flood of others") {
  for (auto i = 0; i < 5; ++i) {
    use(second, 2'000);
    CHECK(first.size() == (i == 0 ? 0 : 2));
    for (const auto* key : {"a", "b"})
      static_cast<void>(first.at(key, now));
    first.passivate(now);
  }
}

TEST_CASE_FIXTURE(
  sharing_sets, "entity_set: an entity counts with its object, until its set ends") {
  struct large_object final : entity_cache {
    [[nodiscard]] std::size_t bytes(std::size_t) const override { return 50'000; }
  };
  {
    auto third = entity_set<active_entity>{"test.Third", around, {}, memory};
    auto& x = third.at("a", now);
    CHECK(memory->used_bytes() > sizeof(active_entity));
    x.object = std::make_unique<large_object>();
    third.changed(x);
    CHECK(memory->used_bytes() > 50'000 + sizeof(active_entity));
  }
  CHECK(memory->used_bytes() == 0);
}
