#include "actors/base/text.hpp"
#include "router/redis/databases/key_walk.hpp"
#include "router/redis/databases/keyspace_tasks.hpp"
#include "router/redis/protocol/read_reply.hpp"
#include "tests/router/redis/commands/evaluator_fixture.hpp"

#include <deque>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace troupe::router {

using namespace troupe::router::redis;

namespace {

using scanned_names = std::multiset<std::string>;

/// One shard with all slots, and a node before it.
struct keyspace_fixture {
  redis_fixture shard;
  std::shared_ptr<database_list> databases = std::make_shared<database_list>();
  std::vector<storage::slot_range> slots{{slot{0}, slot{storage::slot_count - 1}}};
  spread_cursors cursors;
  port_client client;
  bool changes_node = false; ///< Each command goes to a node that has seen no cursor.
  int round_count = 0;
  std::uint64_t seed = 0;
  error failure;

  keyspace_fixture() { shard.rows.allows_scans = true; }

  void set(const std::string& key, std::uint32_t database = 0) {
    shard.select(database);
    shard.in = database == 0 ? storage::key_slot(key) : slot_of_database(database);
    REQUIRE(shard.reply_to_words({"SET", key, "1"}) == "+OK\r\n");
  }

  scanned_names fill(const std::string& name, int count, std::uint32_t database = 0) {
    auto result = scanned_names{};
    for (auto i = 0; i < count; ++i)
      set(*result.insert(name + std::to_string(i)), database);
    return result;
  }

  void permit(const std::string& rights) {
    client.who.rights = actors::rights_list::parse("app " + rights)->of("app");
  }

  std::string answer(const shard_request& x) {
    shard.in = x.in;
    if (!storage::is_scan(x.what))
      return x.writes ? shard.write(x.what) : shard.query(x.what).value();
    const auto what = storage::decode_scan(x.what).value();
    REQUIRE(what.last.value() - x.in.value() < storage::scan_slots_max);
    return encode(
      storage::read_page({what, x.in, shard.now, {what.last.next()}}, shard.rows));
  }

  std::string run(const std::string& line) {
    auto asked = std::deque<std::pair<std::vector<shard_request>, shard_replies>>{};
    const auto ask = [&](std::vector<shard_request> x, shard_replies done) {
      asked.emplace_back(std::move(x), std::move(done));
    };
    const auto words = split(line, ' ');
    const auto views = std::vector<std::string_view>{words.begin(), words.end()};
    auto replies = std::vector<std::string>{};
    if (changes_node)
      cursors = {};
    run_keyspace_task(
      {look_up_command(views).spec, words, client},
      {ask, databases, slots, &cursors, 100'000, ++seed},
      [&](std::string x) { replies.push_back(std::move(x)); });
    for (round_count = 0; !asked.empty(); asked.pop_front(), ++round_count) {
      auto answers = std::vector<std::string>{};
      for (const auto& x : asked.front().first)
        answers.push_back(answer(x));
      if (failure)
        asked.front().second(failure);
      else
        asked.front().second(std::move(answers));
    }
    REQUIRE(replies.size() == 1);
    return replies[0];
  }

  std::uint64_t
  scan(std::uint64_t cursor, scanned_names& seen, const std::string& options = "") {
    const auto part = read_scan_reply(run(fmt::format("SCAN {}{}", cursor, options)));
    REQUIRE(part);
    REQUIRE(part->cursor < std::uint64_t{1} << 53);
    seen.insert(part->keys.begin(), part->keys.end());
    return part->cursor;
  }

  scanned_names scan_all(const std::string& options = "") {
    auto result = scanned_names{};
    for (auto cursor = scan(0, result, options); cursor != 0;)
      cursor = scan(cursor, result, options);
    return result;
  }

  scanned_names listed_by(const std::string& line) {
    const auto part = read_scan_reply("*2\r\n$1\r\n0\r\n" + run(line));
    REQUIRE(part);
    return {part->keys.begin(), part->keys.end()};
  }
};

/// Returns a hash tag of that slot.
std::string tag_of_slot(slot in) {
  for (auto i = 0;; ++i)
    if (auto tag = fmt::format("{{{}}}", i); storage::key_slot(tag) == in)
      return tag;
}

} // namespace

TEST_CASE_FIXTURE(
  keyspace_fixture, "keyspace_tasks: SCAN returns each key of database 0 once") {
  SUBCASE("on one node") {}
  SUBCASE("on changing nodes") { changes_node = true; }
  auto all = fill("k", 200);
  all.merge(fill("{tag}", 200));
  all.merge(fill("", 1));
  CHECK(scan_all(" COUNT 30") == all);
  CHECK(scan_all(" MATCH k1?").size() == 10);
  CHECK(scan_all(" TYPE hash COUNT 500").empty());
  CHECK(run("SCAN -1") == "*2\r\n$1\r\n0\r\n*0\r\n");
  CHECK(run("SCAN x") == "-ERR invalid cursor\r\n");
}

TEST_CASE_FIXTURE(
  keyspace_fixture, "keyspace_tasks: SCAN loses no key if that of its cursor is gone") {
  changes_node = true;
  auto all = fill("{tag}", 9);
  auto seen = scanned_names{};
  auto cursor = scan(0, seen, " COUNT 3");
  REQUIRE(seen.size() == 3);
  shard.in = storage::key_slot("{tag}");
  shard.reply_to("DEL {tag}3");
  all.erase("{tag}3");
  while (cursor != 0)
    cursor = scan(cursor, seen, " COUNT 3");
  CHECK(std::set(seen.begin(), seen.end()) == std::set(all.begin(), all.end()));
}

TEST_CASE_FIXTURE(
  keyspace_fixture, "keyspace_tasks: a small database takes few round trips") {
  const auto all = fill("k", 5);
  auto seen = scanned_names{};
  CHECK(scan(0, seen) == 0);
  CHECK(seen == all);
  CHECK(round_count <= 2);
  CHECK(run("DBSIZE") == ":5\r\n");
  CHECK(round_count == 1);
}

TEST_CASE_FIXTURE(
  keyspace_fixture, "keyspace_tasks: database 0 jumps over the rows of others") {
  const auto others = fill("other", 3'000, 1);
  const auto tag = tag_of_slot(slot_of_database(1));
  const auto own
    = scanned_names{tag, "\xff\xff" + tag, std::string{database_row_prefix} + "h"};
  for (const auto& key : own)
    set(key);
  CHECK(scan_all() == own);
  CHECK(listed_by("KEYS *") == own);
  CHECK(round_count == 2);
  CHECK(
    run(fmt::format("CLUSTER COUNTKEYSINSLOT {}", slot_of_database(1).value()))
    == ":2\r\n");
  CHECK(run("FLUSHDB") == "+OK\r\n");
  CHECK(run("DBSIZE") == ":0\r\n");
  CHECK(run("RANDOMKEY") == "$-1\r\n");
  client.database_number = 1;
  CHECK(listed_by("KEYS *") == others);
  CHECK(scan_all(" COUNT 500") == others);
}

TEST_CASE_FIXTURE(
  keyspace_fixture, "keyspace_tasks: FLUSHALL covers the set of the client") {
  REQUIRE_FALSE(databases->add_set("shop"));
  fill("{tag}", 300);
  fill("k", 600);
  fill("k", 3, 15);
  fill("k", 4, 16);
  REQUIRE_FALSE(databases->change("", 2, "followed", "yes"));
  CHECK(run("FLUSHALL").starts_with("-READONLY"));
  REQUIRE_FALSE(databases->change("", 2, "followed", "no"));
  CHECK(run("FLUSHALL now") == "-ERR syntax error\r\n");
  CHECK(run("DBSIZE") == ":900\r\n");
  CHECK(run("FLUSHALL async") == "+OK\r\n");
  CHECK(run("DBSIZE") == ":0\r\n");
  client.database_number = 15;
  CHECK(run("DBSIZE") == ":0\r\n");
  client = {.database_set = "shop"};
  CHECK(run("DBSIZE") == ":4\r\n");
}

TEST_CASE_FIXTURE(
  keyspace_fixture, "keyspace_tasks: a client sees only the keys that it may read") {
  SUBCASE("spread") {}
  SUBCASE("in one slot") { client.database_number = 1; }
  fill("secret", 100, client.database_number);
  const auto own = fill("cart:", 1, client.database_number);
  permit("read=cart:* write=cart:*");
  CHECK(scan_all() == own);
  CHECK(listed_by("KEYS *") == own);
  CHECK(run("DBSIZE") == ":1\r\n");
  CHECK(run("RANDOMKEY") == "$6\r\ncart:0\r\n");
  CHECK(run("FLUSHDB").starts_with("-NOPERM"));
  CHECK(run("FLUSHALL").starts_with("-NOPERM"));
  permit("read=* write=*");
  CHECK(run("DBSIZE") == ":101\r\n");
}

TEST_CASE_FIXTURE(
  keyspace_fixture, "keyspace_tasks: a cluster client gets the node's own slots") {
  set("a"); // 15495
  set("b"); // 3300
  slots = {{slot{100}, slot{4'000}}};
  CHECK(scan_all() == scanned_names{"b"});
  CHECK(run("RANDOMKEY") == "$1\r\nb\r\n");
  CHECK(listed_by("CLUSTER GETKEYSINSLOT 3300 5") == scanned_names{"b"});
  CHECK(run("CLUSTER COUNTKEYSINSLOT 15495") == ":0\r\n");
  CHECK(run("CLUSTER COUNTKEYSINSLOT 16384") == "-ERR Invalid slot\r\n");
  CHECK(run("FLUSHALL") == "+OK\r\n");
  slots = {{slot{0}, slot{storage::slot_count - 1}}};
  CHECK(scan_all() == scanned_names{"a"});
}

TEST_CASE_FIXTURE(
  keyspace_fixture, "keyspace_tasks: limits and failures of shards are errors") {
  fill(std::string(1'000, 'k'), 101);
  CHECK(run("KEYS *").starts_with("-ERR the reply exceeds"));
  failure = fail(ec::unreachable, "shard 1 has no master");
  for (const auto* line : {"SCAN 0", "KEYS *", "DBSIZE", "RANDOMKEY", "FLUSHALL"})
    CHECK(run(line) == "-CLUSTERDOWN NOQUORUM shard 1 has no master\r\n");
}

} // namespace troupe::router
