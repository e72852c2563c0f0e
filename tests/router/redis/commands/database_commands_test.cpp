#include "actors/base/random.hpp"
#include "router/redis/commands/database_commands.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/protocol/read_reply.hpp"
#include "tests/router/redis/commands/evaluator_fixture.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace troupe::router {

using namespace troupe::router::redis;

namespace {

constexpr auto database_ok = "+OK\r\n";
constexpr auto database_oom
  = "-OOM command not allowed when used memory > 'maxmemory'.\r\n";

using key_names = std::set<std::string>;

key_names names_in_reply(std::string_view reply) {
  const auto value = read_reply(reply);
  REQUIRE_MESSAGE(value, reply);
  auto result = key_names{};
  for (const auto& x : std::get<resp_array>(*value))
    result.insert(std::get<std::string>(x));
  return result;
}

struct numbered_database : redis_fixture {
  numbered_database() {
    select(3);
    in = slot_of_database(3);
  }

  void limit(std::uint64_t bytes, eviction_policy policy) {
    origin.database.bytes_max = bytes;
    origin.database.policy = policy;
  }

  database_size size() {
    const auto reply = query(database_command(database_size_id, origin.database));
    const auto counts = std::get<resp_array>(read_reply(reply.value()).value());
    const auto count = [&](std::size_t i) {
      return static_cast<std::uint64_t>(std::get<std::int64_t>(counts.at(i)));
    };
    return {count(0), count(1), count(2)};
  }

  /// Adds the keys of one call, and returns the next cursor.
  std::string
  scan(const std::string& cursor, key_names& seen, const std::string& options = "") {
    const auto reply = reply_to("SCAN " + cursor + " " + options);
    const auto begin = reply.find('\n', 4) + 1;
    const auto end = reply.find('\r', begin);
    seen.merge(names_in_reply(reply.substr(end + 2)));
    return reply.substr(begin, end - begin);
  }

  key_names scan_all(const std::string& options = "") {
    auto result = key_names{};
    auto cursor = std::string{"0"};
    do
      cursor = scan(cursor, result, options);
    while (cursor != "0");
    return result;
  }

  void fill(const std::string& name, int count, const std::string& options = "") {
    for (auto i = 0; i < count; ++i)
      REQUIRE(
        reply_to(fmt::format("SET {}{} {} {}", name, i, std::string(100, 'v'), options))
        == database_ok);
  }

  std::size_t count_of(const std::string& pattern) {
    return names_in_reply(reply_to("KEYS " + pattern)).size();
  }

  /// Does what a master does about expired rows. Returns the number of records.
  int let_master_expire() {
    for (auto steps = 0; steps < 1'000; ++steps) {
      auto expired = std::vector<std::string_view>{};
      for (const auto& [place, x] : rows.all())
        if (x.expire_at_ms != 0 && x.expire_at_ms <= now)
          expired.emplace_back(place.second);
      if (expired.empty())
        return steps;
      if (is_always_cold)
        rows.make_cold();
      write(commands.command_to_expire(in, expired).value());
    }
    FAIL("expired rows stay");
    return 0;
  }

  /// Counts the rows of keys and of their families, which are the only large ones.
  [[nodiscard]] std::size_t stored_bytes() const {
    auto result = std::size_t{0};
    for (const auto& [place, x] : rows.all())
      result += x.bytes.size();
    return result;
  }

  /// Executes a command as one of a transaction.
  static std::string execute_line(live_rows& on, std::string line) {
    const auto what = encoded(std::move(line));
    auto result = std::string{};
    execute_on(on, decode_data_command(what.bytes).value(), {}, result);
    return result;
  }

  void commit(live_rows& changes) {
    auto done = changes.take_changes();
    ++version;
    for (auto& x : done.effects)
      if (x.value)
        x.value->version = version;
    rows.apply(in, done.effects);
  }

  [[nodiscard]] live_rows open_rows() const {
    return {rows, in, now, {.writes_owners = true}, origin.database};
  }
};

} // namespace

TEST_CASE(
  "database: each one has a slot of its own, in which its prefix is no client's key") {
  auto slots = std::set<slot>{};
  for (auto id = std::uint32_t{1}; id < database_id_end; ++id) {
    slots.insert(slot_of_database(id));
    REQUIRE(database_in(slot_of_database(id)) == id);
  }
  CHECK(slots.size() == database_id_end - 1);
  CHECK(database_in(storage::key_slot(database_row_prefix)) == 0);
  auto quarters = std::set<int>{};
  for (const auto id : {1U, 2U, 3U, 4U})
    quarters.insert(slot_of_database(id).value() / 4'096);
  CHECK(quarters.size() == 4);
}

TEST_CASE_FIXTURE(numbered_database, "database: one command may use keys of any slots") {
  CHECK(reply_to("MSET a 1 b 2") == database_ok);
  CHECK(reply_to("RENAME a c") == database_ok);
  CHECK(reply_to("MGET a b c") == "*3\r\n$-1\r\n$1\r\n2\r\n$1\r\n1\r\n");
  CHECK(take_events() == "set a, set b, rename_from a, rename_to c");
  for (const auto& [place, x] : rows.all())
    CHECK(
      (place.first.space == storage::space::fields || is_database_row(in, place.second)));
}

TEST_CASE_FIXTURE(
  numbered_database, "database: below format level 4 nothing new is written") {
  format = 3;
  CHECK(reply_to("SET a 1").starts_with("-TRYAGAIN"));
  CHECK(reply_to("FLUSHDB") == database_ok);
  select(0);
  in = storage::key_slot("{k}");
  CHECK(reply_to("LPUSH {k} 1").starts_with("-TRYAGAIN"));
  CHECK(rows.all().empty());
  CHECK(reply_to("HSET {k} a 1") == ":1\r\n");
}

TEST_CASE_FIXTURE(
  numbered_database, "database: index and counts follow random commands") {
  SUBCASE("in memory") {}
  SUBCASE("on disk") { is_always_cold = true; }
  auto random = random_source{7};
  const auto draw_key = [&] {
    const auto number = random.below(300);
    return fmt::format("k{}{}", number, std::string(number % 10 == 0 ? 200 : 0, 'l'));
  };
  auto used = key_names{};
  for (auto i = 0; i < 3'000; ++i) {
    const auto key = draw_key();
    const auto other = draw_key();
    const auto value = std::string(random.between(1, 3'000), 'v');
    const auto field = random.below(5);
    const auto lines = std::vector{
      fmt::format("SET {} {}", key, value),
      fmt::format("SET {} 1 PX 200", key),
      fmt::format("HSET {} {} {}", key, field, value),
      fmt::format("HDEL {} {}", key, field),
      fmt::format("RPUSH {} {}", key, value),
      fmt::format("LPOP {}", key),
      fmt::format("PERSIST {}", key),
      fmt::format("PEXPIRE {} 300", key),
      fmt::format("RENAME {} {}", key, other),
      fmt::format("DEL {}", key)};
    reply_to(lines[random.below(lines.size())]);
    used.insert({key, other});
    ++now;
  }
  let_master_expire();
  auto present = key_names{};
  auto expiring = std::uint64_t{0};
  for (const auto& key : used)
    if (const auto ttl = reply_to("PTTL " + key); ttl != ":-2\r\n") {
      present.insert(key);
      expiring += ttl != ":-1\r\n" ? 1 : 0;
    }
  CHECK(scan_all() == present);
  CHECK(names_in_reply(reply_to("KEYS *")) == present);
  CHECK(size().keys == present.size());
  CHECK(size().expiring == expiring);
  CHECK(
    static_cast<double>(size().bytes)
    == doctest::Approx(static_cast<double>(stored_bytes())).epsilon(0.1));

  reply_to("SET last 1");
  for (const auto& key : present)
    reply_to("DEL " + key);
  CHECK(size() == database_size{1, 0, 32 + 2 * 4 + 1});
}

TEST_CASE_FIXTURE(
  numbered_database, "database: an added row counts without a look into the store") {
  const auto family = std::string(storage::family_id_bytes, 'f');
  rows.apply(in, {{family + "old", row{0, 1, 0, "12345"}, storage::space::fields}});
  auto changes = changed_rows{rows, in};
  changes.add_part(family + "new", "1");
  changes.revise_part(family + "new", "12");
  (void)rows.take_unannounced();
  CHECK(changes.growth_of(family, 0) == 8 + 3 + 2);
  CHECK(rows.take_unannounced() == 0);

  changes.discard();
  changes.remove_part(family + "old");
  changes.add_part(family + "old", "1");
  CHECK(changes.growth_of(family, 0) == 1 - 5);
}

TEST_CASE_FIXTURE(
  numbered_database, "database: a write to an existing key leaves the index") {
  fill("k", 100);
  reply_to("SET k7 other");
  CHECK(effects.size() == 2); // The key and the counts.
}

TEST_CASE_FIXTURE(
  numbered_database, "scan: returns the keys that stay while the index changes") {
  fill("stays", 200);
  auto seen = key_names{};
  auto cursor = std::string{"0"};
  auto calls = 0;
  do {
    cursor = scan(cursor, seen);
    if (++calls == 3)
      fill("goes", 2'000);
    for (auto i = 0; calls == 40 && i < 2'000; ++i)
      reply_to(fmt::format("DEL goes{}", i));
    reply_to(fmt::format("EXPIRE stays{} 1000", calls));
    REQUIRE(std::stoull(cursor) < std::uint64_t{1} << 53);
  } while (cursor != "0");
  CHECK(calls > 40);
  std::erase_if(seen, [](const std::string& x) { return x.starts_with("goes"); });
  CHECK(seen.size() == 200);
}

TEST_CASE_FIXTURE(numbered_database, "scan: filters by pattern, type and expiry") {
  reply_to("MSET a1 1 a2 1 b1 1");
  reply_to("HSET a3 f 1");
  reply_to("SET a4 1 PX 5");
  now += 5;
  CHECK(scan_all("MATCH a*") == key_names{"a1", "a2", "a3"});
  CHECK(scan_all("TYPE Hash COUNT 1") == key_names{"a3"});
  CHECK(reply_to("SCAN x") == "-ERR invalid cursor\r\n");
  CHECK(reply_to("SCAN 0 COUNT 0") == "-ERR syntax error\r\n");
  CHECK(reply_to("SCAN -1") == "*2\r\n$1\r\n0\r\n*0\r\n");
}

TEST_CASE_FIXTURE(
  numbered_database, "randomkey: finds each key, and none that has expired") {
  CHECK(reply_to("RANDOMKEY") == "$-1\r\n");
  fill("gone", 30, "PX 5");
  fill("k", 40);
  now += 5;
  auto seen = key_names{};
  for (auto i = 0; i < 1'000; ++i)
    seen.merge(names_in_reply("*1\r\n" + reply_to("RANDOMKEY")));
  CHECK(seen == names_in_reply(reply_to("KEYS k*")));
}

TEST_CASE_FIXTURE(
  numbered_database, "flushdb: is immediate, and the master deletes the rows") {
  SUBCASE("in memory") {}
  SUBCASE("on disk") { is_always_cold = true; }
  fill("k", 5'000);
  fill("e", 50, "EX 1000");
  reply_to_words({"HSET", std::string(300, 'h'), "f", std::string(5'000, 'v')});
  CHECK(reply_to("FLUSHDB") == database_ok);
  CHECK(effects.size() < 10);
  CHECK(reply_to("GET k1") == "$-1\r\n");
  CHECK(size() == database_size{});
  reply_to("SET k1 new");
  CHECK(let_master_expire() > 1);
  CHECK(scan_all() == key_names{"k1"});
  CHECK(reply_to("GET k1") == "$3\r\nnew\r\n");
  CHECK(stored_bytes() < 100);
}

TEST_CASE_FIXTURE(
  numbered_database, "database: expiry by the master notifies and counts") {
  fill("k", 2, "PX 5");
  take_events();
  now += 5;
  let_master_expire();
  CHECK(take_events() == "expired k0, expired k1");
  CHECK(size() == database_size{});
  CHECK(commands.statistics().of(3).expired == 2);
}

TEST_CASE_FIXTURE(
  redis_fixture, "database: expiry in database 0 needs a command only for events") {
  const auto keys = std::vector<std::string_view>{"{k}a"};
  reply_to("SET {k}a 1 PX 5");
  take_events();
  write(commands.command_to_expire(in, keys).value());
  CHECK(effects.empty());
  now += 5;
  write(commands.command_to_expire(in, keys).value());
  CHECK(take_events() == "expired {k}a");
  notes.wanted = 0;
  CHECK_FALSE(commands.command_to_expire(in, keys));
}

TEST_CASE_FIXTURE(numbered_database, "database: counts hits and misses of reads once") {
  is_always_cold = true;
  reply_to("SET a 1");
  reply_to("MGET a b c");
  reply_to("INCR a");
  CHECK(commands.statistics().of(3) == key_counts{.hits = 1, .misses = 2});
  CHECK(commands.statistics().of(0) == key_counts{});
}

TEST_CASE_FIXTURE(numbered_database, "database: only a new key makes the event new") {
  notes.wanted = static_cast<std::uint16_t>(event_class::new_key);
  reply_to("SET a 1");
  reply_to("SET a 2");
  reply_to("HSET b f 1");
  CHECK(take_events() == "new a, new b");
}

TEST_CASE_FIXTURE(
  numbered_database, "live_rows: the version for WATCH shows each change") {
  auto seen = std::set<std::uint64_t>{};
  const auto is_new = [&] { return seen.insert(open_rows().watch_version("a")).second; };
  CHECK(is_new());
  reply_to("SET b 1");
  CHECK_FALSE(is_new());
  reply_to("SET a 1");
  reply_to("DEL a");
  CHECK(is_new());
  reply_to("SET a 1");
  CHECK(is_new());
  reply_to("FLUSHDB");
  CHECK(is_new());
}

TEST_CASE_FIXTURE(
  numbered_database, "live_rows: undo takes back only what followed the mark") {
  reply_to("MSET a 1 b 1");
  auto changes = open_rows();
  execute_line(changes, "SET a 2");
  execute_line(changes, "HSET h f 1");
  changes.mark();
  for (const auto* line :
       {"APPEND a x", "DEL b", "HSET h f 2", "HSET i f 1", "FLUSHDB", "SET c 1"})
    execute_line(changes, line);
  CHECK(execute_line(changes, "DBSIZE") == ":1\r\n");
  changes.undo();
  CHECK(execute_line(changes, "DBSIZE") == ":3\r\n");
  commit(changes);
  CHECK(scan_all() == key_names{"a", "b", "h"});
  CHECK(reply_to("GET a") == "$1\r\n2\r\n");
  CHECK(reply_to("HGET h f") == "$1\r\n1\r\n");
  CHECK(let_master_expire() == 0);
}

TEST_CASE_FIXTURE(numbered_database, "live_rows: discard leaves no change") {
  auto changes = open_rows();
  execute_line(changes, "RPUSH a 1");
  changes.discard();
  const auto done = changes.take_changes();
  CHECK(done.effects.empty());
  CHECK(done.notes.empty());
}

TEST_CASE_FIXTURE(
  numbered_database, "eviction: without a policy only deletions are accepted") {
  fill("k", 10, "EX 100");
  limit(1'000, eviction_policy::noeviction);
  CHECK(reply_to("SET a 1") == database_oom);
  CHECK(effects.empty());
  CHECK(reply_to("DEL k0 k1 k2 k3 k4") == ":5\r\n");
  CHECK(reply_to("SET a 1") == database_ok);
}

TEST_CASE_FIXTURE(numbered_database, "eviction: each policy keeps the budget") {
  using policy = eviction_policy;
  for (const auto each :
       {policy::allkeys_lru, policy::allkeys_lfu, policy::allkeys_random,
        policy::volatile_lru, policy::volatile_lfu, policy::volatile_random,
        policy::volatile_ttl}) {
    CAPTURE(to_string(each));
    is_always_cold = each == policy::allkeys_lru;
    reply_to("FLUSHDB");
    limit(50'000, each);
    fill("fixed", 50);
    fill("k", 1'000, "EX 1000");
    CHECK(size().bytes <= 50'200);
    CHECK(size().bytes >= 49'000);
    if (to_string(each).starts_with("volatile"))
      CHECK(count_of("fixed*") == 50);
    else
      CHECK(count_of("fixed*") < 50);
    CHECK(take_events().find("evicted k") != std::string::npos);
  }
  CHECK(commands.statistics().of(3).evicted > 7 * 600);
}

TEST_CASE_FIXTURE(
  numbered_database, "eviction: a volatile policy refuses when no key expires") {
  fill("fixed", 10);
  fill("k", 2, "EX 100");
  limit(1'000, eviction_policy::volatile_lru);
  CHECK(reply_to("SET a 1") == database_oom);
  CHECK(size().keys == 10);
}

TEST_CASE_FIXTURE(numbered_database, "eviction: keys that are only read survive") {
  SUBCASE("lru") { limit(200'000, eviction_policy::allkeys_lru); }
  SUBCASE("lfu") { limit(200'000, eviction_policy::allkeys_lfu); }
  fill("hot", 100);
  fill("cold", 100);
  for (auto round = 0; round < 30; ++round) {
    for (auto i = 0; i < 100; ++i)
      reply_to(fmt::format("GET hot{}", i));
    fill(fmt::format("k{}:", round), 200);
  }
  CHECK(count_of("hot*") >= 95);
  CHECK(count_of("cold*") <= 5);
}

TEST_CASE_FIXTURE(
  numbered_database, "eviction: volatile-ttl takes keys that expire soon") {
  fill("late", 200, "EX 2000");
  fill("soon", 200, "EX 1000");
  limit(size().bytes, eviction_policy::volatile_ttl);
  fill("new", 50, "EX 3000");
  CHECK(count_of("late*") == 200);
}

TEST_CASE_FIXTURE(
  numbered_database, "eviction: the master reaches a lower budget by itself") {
  fill("k", 6'000);
  limit(10'000, eviction_policy::allkeys_lru);
  CHECK(reply_to("SET a 1") == database_ok);
  REQUIRE(size().bytes > 100'000);
  SUBCASE("in steps") {
    CHECK(let_master_expire() >= 1);
    CHECK(size().bytes <= 10'000);
  }
  SUBCASE("and refuses large writes meanwhile") {
    CHECK(reply_to_words({"SET", "b", std::string(1'000'000, 'v')}) == database_oom);
  }
  SUBCASE("unless the budget is raised") {
    limit(0, eviction_policy::allkeys_lru);
    write(database_command(make_room_id, origin.database));
    CHECK(let_master_expire() == 0);
  }
}

TEST_CASE_FIXTURE(
  numbered_database, "database: MOVE, SWAPDB and FLUSHALL change nothing") {
  reply_to("SET a 1");
  CHECK(reply_to("MOVE b 1") == ":0\r\n");
  CHECK(reply_to("MOVE a 3") == "-ERR source and destination objects are the same\r\n");
  CHECK(reply_to("MOVE a 16") == "-ERR DB index is out of range\r\n");
  CHECK(reply_to("MOVE a 1").starts_with("-ERR MOVE is not supported"));
  CHECK(reply_to("SWAPDB 3 3") == database_ok);
  CHECK(reply_to("SWAPDB 3 x") == "-ERR invalid second DB index\r\n");
  CHECK(reply_to("SWAPDB 3 1").starts_with("-ERR SWAPDB is not supported"));
  CHECK(reply_to("FLUSHALL").starts_with("-ERR databases may be on different shards"));
  CHECK(reply_to("DBSIZE") == ":1\r\n");
}

} // namespace troupe::router
