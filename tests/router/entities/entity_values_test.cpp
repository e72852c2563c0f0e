#include "router/calls/entity_key.hpp"
#include "router/entities/entity_set.hpp"
#include "tests/router/entities/entity_fixture.hpp"

#include <map>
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
  const auto found = rows.read({true, {call_number(2), call}, {}});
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
  auto config = entity_config{};
  auto now = time_point{1h};
  auto all = entity_set{"test.Counter", config};
  static_cast<void>(all.at("busy", now).call({.id = call_number(1)}, now));
  static_cast<void>(all.at("idle", now));
  static_cast<void>(all.at("used", now));
  now += config.idle_after / 2;
  static_cast<void>(all.at("used", now));
  CHECK(all.passivate(now).empty());
  now += config.idle_after / 2;
  CHECK(all.passivate(now) == std::vector<std::string>{"idle"});
  CHECK(all.find("busy"));
  CHECK(!all.find("idle"));
  CHECK(all.size() == 2);
}

TEST_CASE("entity_set: beyond the bytes, the oldest leave first") {
  auto config = entity_config{};
  config.bytes_max = kib(25);
  const auto now = time_point{1h};
  auto all = entity_set{"test.Counter", config};
  for (const auto* key : {"a", "b", "c"}) {
    auto& x = all.at(key, now);
    static_cast<void>(x.call({.id = call_number(1)}, now));
    static_cast<void>(x.fetched({1, std::string(10'000, 'x')}, {}, now));
    static_cast<void>(x.ended({"ok"}, now));
    static_cast<void>(x.checked(1, now));
    all.changed(key);
  }
  CHECK(all.bytes() > 30'000);
  CHECK(all.passivate(now) == std::vector<std::string>{"a"});
  CHECK(all.bytes() < 25 * 1'024);
}
