#include "actors/base/sip_hash.hpp"
#include "router/redis/protocol/read_reply.hpp"
#include "router/redis/values/stored_hash.hpp"
#include "tests/router/redis/commands/evaluator_fixture.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;

namespace {

constexpr auto many = 1'000;

struct hash_fixture : string_evaluator_fixture {
  explicit hash_fixture(byte_size limit = mib(1))
      : string_evaluator_fixture{{.value_max = limit, .reply_max = limit}} {}

  static std::string name(int i) { return "field" + std::to_string(i); }

  void fill(int count) {
    for (auto i = 0; i < count; ++i)
      REQUIRE(write("HSET {k}h " + name(i) + " " + std::to_string(i)) == ":1\r\n");
  }

  std::vector<std::string> texts(const std::string& line) {
    const auto reply = read_reply(reply_to(line));
    REQUIRE(reply);
    auto result = std::vector<std::string>{};
    for (const auto& x : std::get<resp_array>(*reply))
      result.push_back(std::get<std::string>(x));
    return result;
  }

  /// One step of HSCAN. Adds the fields to `seen` and returns the next cursor.
  std::string scan(const std::string& cursor, std::multiset<std::string>& seen) {
    const auto whole = reply_to("HSCAN {k}h " + cursor + " COUNT 20");
    auto reply = std::string_view{whole};
    REQUIRE(reply.starts_with("*2\r\n$"));
    reply.remove_prefix(reply.find("\r\n", 5) + 2);
    auto next = std::string{reply.substr(0, reply.find("\r\n"))};
    reply.remove_prefix(next.size() + 2);
    const auto fields = read_reply(reply);
    REQUIRE(fields);
    const auto& found = std::get<resp_array>(*fields);
    for (std::size_t i = 0; i < found.size(); i += 2)
      seen.insert(std::get<std::string>(found[i]));
    return next;
  }
};

} // namespace

TEST_CASE_FIXTURE(hash_fixture, "hash: a change of one field touches only its row") {
  fill(many);
  (void)rows.take_read_bytes();
  write("HSET {k}h field7 new");
  CHECK(effects.size() == 1);
  CHECK(rows.take_read_bytes() < 200);
  write("HINCRBY {k}h field8 1");
  CHECK(effects.size() == 1);
}

TEST_CASE_FIXTURE(hash_fixture, "hash: a new field costs the same in a large hash") {
  fill(many);
  (void)rows.take_read_bytes();
  write("HSET {k}h one-more 1");
  CHECK(effects.size() <= 4); // The key, the field, and one or two pages.
  CHECK(rows.take_read_bytes() < 2'000);
  CHECK(reply_to("HLEN {k}h") == ":1001\r\n");
  CHECK(rows.take_read_bytes() < 100);
}

TEST_CASE_FIXTURE(hash_fixture, "hash: many fields at once read only pages") {
  write("HSET {k}h a " + std::string(10'000, 'v'));
  (void)rows.take_read_bytes();
  CHECK(write("HSET {k}h a 1 b 2 c 3 d 4 e 5 f 6 g 7 b 8") == ":6\r\n");
  CHECK(rows.take_read_bytes() < 100);
  CHECK(texts("HMGET {k}h a b") == std::vector<std::string>{"1", "8"});
  CHECK(texts("HKEYS {k}h").size() == 7);
}

TEST_CASE_FIXTURE(hash_fixture, "hash: commands on many fields prefetch their rows") {
  constexpr auto count = 150;
  constexpr auto pages = 10;
  fill(count);
  auto names = std::string{};
  auto fields = std::string{};
  for (auto i = 0; i < count; ++i) {
    names += " " + name(i);
    fields += " " + name(i) + " new";
  }
  (void)rows.take_unannounced();
  CHECK(write("HSET {k}h" + fields) == ":0\r\n");
  CHECK(rows.take_unannounced() == 0);
  CHECK(texts("HMGET {k}h" + names) == std::vector<std::string>(count, "new"));
  CHECK(rows.take_unannounced() == 0);
  CHECK(texts("HVALS {k}h") == std::vector<std::string>(count, "new"));
  CHECK(rows.take_unannounced() == pages);
}

TEST_CASE("hash: no names fall into one page whatever the seed") {
  // With the seed 0, these are in the same one of up to 256 pages.
  auto found = std::vector<std::string>{};
  for (auto i = 0; found.size() < 100; ++i)
    if (auto name = std::to_string(i); (sip_hash({0, 0}, name) & 255) == 0)
      found.push_back(std::move(name));
  const auto largest_write = [&](std::uint64_t seed) {
    auto shard = string_evaluator_fixture{
      {.value_max = mib(1), .reply_max = mib(1), .hash_seed = seed}};
    for (auto i = 0; i < many; ++i)
      shard.write("HSET {k}h other" + std::to_string(i) + " 1");
    auto result = std::size_t{0};
    for (const auto& name : found) {
      shard.write("HSET {k}h " + name + " 1");
      for (const auto& x : shard.effects)
        result = std::max(result, x.value ? x.value->bytes.size() : 0);
    }
    return result;
  };
  CHECK(largest_write(0) > 900);
  CHECK(largest_write(1) < 700);
}

TEST_CASE_FIXTURE(hash_fixture, "hash: all fields are found while it grows and shrinks") {
  fill(many);
  auto expected = std::set<std::string>{};
  for (auto i = 0; i < many; ++i)
    expected.insert(name(i));
  for (auto i = 0; i < many; i += 7) {
    const auto found = texts("HKEYS {k}h");
    REQUIRE(std::set(found.begin(), found.end()) == expected);
    REQUIRE(found.size() == expected.size());
    for (auto gone = i; gone < std::min(i + 7, many); ++gone) {
      REQUIRE(write("HDEL {k}h " + name(gone)) == ":1\r\n");
      expected.erase(name(gone));
    }
  }
  CHECK(reply_to("EXISTS {k}h") == ":0\r\n");
  CHECK(rows.count_parts() == 1); // The last id.
}

TEST_CASE_FIXTURE(hash_fixture, "hash: it ends in one change, whatever its size") {
  const auto ends = std::vector<std::string>{
    "DEL {k}h", "SET {k}h 1", "MSET {k}a 1 {k}h 1", "RENAME {k}other {k}h",
    "PEXPIRE {k}h 0"};
  for (const auto& end : ends) {
    CAPTURE(end);
    write("SET {k}other 1");
    fill(many);
    CHECK(!write(end).starts_with("-"));
    CHECK(effects.size() <= 4);
    CHECK(rows.count_parts() == 1);
    write("DEL {k}h");
  }
}

TEST_CASE_FIXTURE(hash_fixture, "hash: a new hash has no fields of an earlier one") {
  const auto family
    = [this] { return std::string{storage::family_of(rows.get(in, "{k}h").value())}; };
  write("HSET {k}h old 1 both 1");
  const auto earlier = family();
  write("DEL {k}h");
  write("HSET {k}h new 2 both 2");
  CHECK(family() > earlier); // A store may delete the old rows later.
  CHECK(texts("HGETALL {k}h") == std::vector<std::string>{"new", "2", "both", "2"});
  CHECK(reply_to("HGET {k}h old") == "$-1\r\n");
}

TEST_CASE_FIXTURE(hash_fixture, "hash: it expires as a whole") {
  write("HSET {k}h a 1");
  write("PEXPIRE {k}h 100");
  write("HSET {k}h b 2");
  now += 100;
  CHECK(query("HGET {k}h a") == std::nullopt);
  CHECK(write("HSET {k}h c 3") == ":1\r\n");
  CHECK(texts("HGETALL {k}h") == std::vector<std::string>{"c", "3"});
  CHECK(reply_to("TTL {k}h") == ":-1\r\n");
  CHECK(rows.count_parts() == 3); // The last id, a page and a field.
}

TEST_CASE_FIXTURE(hash_fixture, "hash: RENAME moves one row, with its expiry") {
  fill(many);
  write("HSET {k}to x 1");
  write("PEXPIRE {k}h 100");
  CHECK(write("RENAME {k}h {k}to") == "+OK\r\n");
  CHECK(effects.size() == 3); // Two keys, and the end of the replaced hash.
  CHECK(reply_to("HLEN {k}to") == ":1000\r\n");
  CHECK(reply_to("PTTL {k}to") == ":100\r\n");
  CHECK(reply_to("HGET {k}to x") == "$-1\r\n");
  CHECK(reply_to("EXISTS {k}h") == ":0\r\n");
}

TEST_CASE_FIXTURE(
  hash_fixture, "hash: a scan returns each field that is there all the time") {
  fill(many);
  auto seen = std::multiset<std::string>{};
  auto cursor = scan("0", seen);
  auto steps = 1;
  for (; cursor != "0"; ++steps) {
    // The hash shrinks to a tenth and grows again.
    for (auto i = 0; i < 40; ++i)
      write("HDEL {k}h " + name(100 + (steps * 40 + i) % 900));
    if (steps % 10 == 0)
      for (auto i = 100; i < many; ++i)
        write("HSET {k}h " + name(i) + " again");
    cursor = scan(cursor, seen);
  }
  CHECK(steps > 20);
  for (auto i = 0; i < 100; ++i)
    CHECK_MESSAGE(seen.contains(name(i)), name(i));
}

TEST_CASE_FIXTURE(hash_fixture, "hash: a scan of a resting hash repeats nothing") {
  fill(many);
  auto seen = std::multiset<std::string>{};
  for (auto cursor = scan("0", seen); cursor != "0";)
    cursor = scan(cursor, seen);
  CHECK(seen.size() == many);
  CHECK(std::set(seen.begin(), seen.end()).size() == many);
}

TEST_CASE_FIXTURE(hash_fixture, "hash: random fields are spread over all of them") {
  fill(100);
  for (const auto at_once : {5, 10'000}) { // Many are drawn in another way than few.
    CAPTURE(at_once);
    auto count = std::map<std::string, int>{};
    for (auto drawn = 0; drawn < 10'000; drawn += at_once, ++now)
      for (const auto& x : texts("HRANDFIELD {k}h -" + std::to_string(at_once)))
        ++count[x];
    CHECK(count.size() == 100);
    for (const auto& x : count)
      CHECK_MESSAGE((x.second > 50 && x.second < 160), x.first);
  }
  for (const auto wanted : {1, 20, 60, 100}) {
    const auto some = texts("HRANDFIELD {k}h " + std::to_string(wanted));
    CHECK(std::set(some.begin(), some.end()).size() == std::size_t(wanted));
  }
  CHECK(texts("HRANDFIELD {k}h 200 WITHVALUES").size() == 200);
}

TEST_CASE_FIXTURE(
  hash_fixture, "hash: commands can be tried before its rows are loaded") {
  fill(many);
  rows.hides_parts = true;
  for (const auto* line :
       {"HGETALL {k}h", "HSCAN {k}h 0 COUNT 1000", "HRANDFIELD {k}h", "DUMP {k}h",
        "HRANDFIELD {k}h 20", "HRANDFIELD {k}h -20", "HSET {k}h field1 1", "DEL {k}h",
        "HDEL {k}h field1", "HINCRBY {k}h field1 1"}) {
    CAPTURE(line);
    CHECK(!commands.evaluate(encoded(line), in, rows, now).reply.empty());
  }
}

struct small_hash_fixture : hash_fixture {
  small_hash_fixture() : hash_fixture{{1'000}} {}
};

TEST_CASE_FIXTURE(
  small_hash_fixture, "hash: a scan returns fewer fields if their values are large") {
  for (auto i = 0; i < 10; ++i)
    write("HSET {k}h " + name(i) + " " + std::string(300, 'x'));
  auto seen = std::multiset<std::string>{};
  auto calls = 1;
  for (auto cursor = scan("0", seen); cursor != "0"; cursor = scan(cursor, seen))
    REQUIRE(++calls <= 10);
  CHECK(calls > 3);
  CHECK(seen.size() == 10);
  CHECK(std::set(seen.begin(), seen.end()).size() == 10);
}

TEST_CASE_FIXTURE(hash_fixture, "hash: a scan with an endless pattern is refused") {
  write("HSET {k}h " + std::string(60'000, 'a') + " 1");
  CHECK(reply_to("HSCAN {k}h 0 MATCH *" + std::string(1'000, 'a') + "b*")
          .starts_with("-ERR MATCH takes too long"));
  CHECK(!reply_to("HSCAN {k}h 0 MATCH *a*").starts_with("-"));
}

TEST_CASE_FIXTURE(
  small_hash_fixture, "hash: what is too large is refused, and changes nothing") {
  write("HSET {k}h a " + std::string(600, 'x') + " b " + std::string(600, 'x'));
  CHECK(reply_to("HGETALL {k}h").starts_with("-ERR the reply exceeds 1000 B"));
  CHECK(reply_to("HMGET {k}h a b").starts_with("-ERR the values exceed 1000 B"));
  CHECK(reply_to("DUMP {k}h").starts_with("-ERR the value is too large for RESTORE"));
  CHECK(reply_to("HSET {k}h " + std::string(field_name_bytes_max + 1, 'n') + " 1")
          .starts_with("-ERR the name of a field exceeds 64 KiB"));
  auto names = std::string{"HSET {k}n"};
  for (auto i = 0; i < 20; ++i)
    names += " " + std::to_string(i) + std::string(60'000, 'n') + " 1";
  CHECK(write(names).starts_with("-ERR the command would change more than"));
  CHECK(effects.empty());
}
