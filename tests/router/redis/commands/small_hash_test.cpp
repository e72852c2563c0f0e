// Format level 3: hashes in one row, their growth into families, and what their changes log.

#include "actors/base/random.hpp"
#include "router/redis/values/stored_hash.hpp"
#include "tests/router/redis/commands/evaluator_fixture.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>
#include <fmt/format.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;

namespace {

struct level_3_shard : string_evaluator_fixture {
  explicit level_3_shard(const string_evaluator_config& limits = {})
      : string_evaluator_fixture{limits} {
    format = 3;
  }

  void add_fields(std::size_t count, std::size_t value_bytes = 20) {
    for (std::size_t i = 0; i < count; ++i)
      write(fmt::format("HSET {{k}}h field{} {}", i, std::string(value_bytes, 'v')));
  }

  [[nodiscard]] std::uint8_t type_of_hash() const {
    return rows.get(in, "{k}h").value().type;
  }
};

/// Hashes stay below 17 fields, so that both forms list them in the same order.
std::string random_hash_command(random_source& random) {
  const auto key = fmt::format("{{k}}{}", random.below(2));
  const auto field = fmt::format("f{}", random.below(12));
  const auto value = random.chance(0.5) ? std::to_string(random.below(100))
                                        : std::string(1 + random.below(200), 'v');
  const auto lines = std::vector<std::string>{
    "HSET {0} {1} {2}",
    "HSET {0} {1} {2} f0 1 {1} 2",
    "HSETNX {0} {1} {2}",
    "HINCRBY {0} {1} 7",
    "HINCRBYFLOAT {0} {1} 0.5",
    "HEXTEND {0} f0 {1} {2}",
    "HDEL {0} {1}",
    "HDEL {0} {1} f0 f1 f2 {1}",
    "HGET {0} {1}",
    "HMGET {0} {1} f0",
    "HEXISTS {0} {1}",
    "HSTRLEN {0} {1}",
    "HLEN {0}",
    "HGETALL {0}",
    "HKEYS {0}",
    "HVALS {0}",
    "HSCAN {0} 0 MATCH f1*",
    "HRANDFIELD {0} 100",
    "DUMP {0}",
    "TYPE {0}",
    "PTTL {0}",
    "PEXPIRE {0} 60",
    "PERSIST {0}",
    "GET {0}"};
  const auto rare
    = std::vector<std::string>{"DEL {0}", "SET {0} {2} PX 20", "RENAME {0} {{k}}0"};
  const auto& from = random.chance(0.02) ? rare : lines;
  return fmt::format(fmt::runtime(from[random.below(from.size())]), key, field, value);
}

} // namespace

TEST_CASE("small hash: every reply is that of a family, whenever the form changes") {
  for (const auto bytes_max : {std::uint64_t{40}, std::uint64_t{400}, kib(4).bytes}) {
    CAPTURE(bytes_max);
    auto random = random_source{bytes_max};
    auto families = string_evaluator_fixture{string_evaluator_config{}};
    auto tested = level_3_shard{{.small_hash_max = {bytes_max}}};
    for (auto i = 0; i < 5'000; ++i, ++families.now, ++tested.now) {
      tested.format = i < 100 ? 2 : 3;
      const auto line = random_hash_command(random);
      CAPTURE(line);
      REQUIRE(tested.reply_to(line) == families.reply_to(line));
    }
    tested.write("DEL {k}0 {k}1");
    CHECK(tested.rows.count_parts() == 1); // The last id.
  }
}

TEST_CASE_FIXTURE(level_3_shard, "small hash: it is one row, and SET stays blind") {
  add_fields(10);
  CHECK(type_of_hash() == small_hash_row);
  CHECK(rows.count_parts() == 0);
  const auto before = rows.looked_up();
  CHECK(reply_to("HGETALL {k}h").starts_with("*20\r\n$6\r\nfield0\r\n"));
  CHECK(rows.looked_up() == before + 1);
  write("SET {k}h " + std::string(300, 'v'));
  CHECK(rows.looked_up() == before + 1);
  CHECK(!effects.at(0).patch);
}

TEST_CASE_FIXTURE(level_3_shard, "small hash: its bytes are as documented") {
  write("HSET {k}h a bc \"\" " + std::string(300, 'v'));
  CHECK(
    rows.get(in, "{k}h")->bytes
    == std::string{"\001a\002bc\000\201\054", 8} + std::string(300, 'v'));
}

TEST_CASE_FIXTURE(level_3_shard, "small hash: no earlier level has one, or a patch") {
  format = 2;
  add_fields(2);
  CHECK(type_of_hash() == storage::owner_row);
  write("SET {k}s " + std::string(300, 'v'));
  write("EXPIRE {k}s 10");
  CHECK(!effects.at(0).patch);
}

TEST_CASE_FIXTURE(level_3_shard, "small hash: it becomes a family with its expiry") {
  auto line = std::string{"HSET {k}h last 1"};
  SUBCASE("by its size") {
    add_fields(4, 1'000);
    line += std::string(100, '1');
  }
  SUBCASE("by its number of fields") { add_fields(small_hash_fields_max, 1); }
  SUBCASE("as a web session") {
    add_fields(1);
    line = "HSET {k}h :times 1";
  }
  write("PEXPIRE {k}h 100");
  REQUIRE(type_of_hash() == small_hash_row);
  const auto first = reply_to("HGET {k}h field0");
  const auto count = std::stoi(reply_to("HLEN {k}h").substr(1));
  CHECK(write(line) == ":1\r\n");
  CHECK(type_of_hash() == storage::owner_row);
  CHECK(reply_to("HLEN {k}h") == integer_reply(count + 1));
  CHECK(reply_to("HGET {k}h field0") == first);
  CHECK(reply_to("PTTL {k}h") == ":100\r\n");
}

TEST_CASE("small hash: a scan ends in one call, from any cursor and with any limit") {
  auto shard = level_3_shard{{.reply_max = kib(1)}};
  shard.add_fields(100);
  // The last cursor may be of a family that this hash has replaced.
  for (const auto* cursor : {"0", "4026531840"})
    CHECK(shard.reply_to(fmt::format("HSCAN {{k}}h {} COUNT 1", cursor))
            .starts_with("*2\r\n$1\r\n0\r\n*200\r\n"));
  CHECK(shard.reply_to("HGETALL {k}h").starts_with("-ERR the reply exceeds"));
}

TEST_CASE_FIXTURE(level_3_shard, "small hash: damaged bytes are not read beyond") {
  for (const auto* bytes : {"\xff", "\xff\xff", "\005a", "\001a", "\001a\177b"}) {
    rows.apply(in, {{"{k}h", row{small_hash_row, 0, 0, bytes}}});
    CHECK(reply_to("HGETALL {k}h").starts_with("*2\r\n"));
    CHECK(write("HSET {k}h other 1") == ":1\r\n");
  }
}

TEST_CASE_FIXTURE(level_3_shard, "level 3: a change logs about what has changed") {
  add_fields(100);
  write("SET {k}s " + std::string(100'000, 'v'));
  const auto logged = [this](const std::string& line) {
    write(line);
    REQUIRE(effects.size() == 1);
    REQUIRE(effects[0].patch);
    return effects[0].value->bytes.size();
  };
  for (const auto* line :
       {"EXPIRE {k}s 10", "PERSIST {k}s", "GETEX {k}s PX 5", "GETEX {k}s PERSIST",
        "PEXPIRE {k}h 9", "HDEL {k}h field50"})
    CHECK_MESSAGE(logged(line) == 0, line);
  CHECK(logged("APPEND {k}s 12345") == 5);
  CHECK(logged("HSET {k}h field7 abc") == 4);
  CHECK(logged("HSET {k}h new abc") == 8);
  CHECK(reply_to("STRLEN {k}s") == ":100005\r\n");
}

TEST_CASE_FIXTURE(level_3_shard, "level 3: each change of a family writes its owner") {
  add_fields(200);
  for (const auto* line :
       {"HSET {k}h field1 1", "HINCRBY {k}h field1 1", "HINCRBYFLOAT {k}h field1 1",
        "HSETNX {k}h new 1", "HDEL {k}h new"}) {
    const auto before = rows.get(in, "{k}h")->version;
    write(line);
    CHECK_MESSAGE(rows.get(in, "{k}h")->version > before, line);
  }
}

TEST_CASE_FIXTURE(level_3_shard, "level 3: all types that own a family end it alike") {
  for (const auto* line :
       {"DEL {k}h", "SET {k}h 1", "RENAME {k}s {k}h", "PEXPIRE {k}h 0"}) {
    CAPTURE(line);
    write("SET {k}s 1");
    rows.apply(
      in, {{"{k}h", row{65, 0, 0, "familyid"}},
           {"familyid1", row{}, storage::space::fields},
           {"last", row{0, 0, 0, "familyid"}, storage::space::fields}});
    write(line);
    CHECK(rows.count_parts() == 1);
  }
}

TEST_CASE_FIXTURE(level_3_shard, "string_evaluator: a read appends to what is there") {
  write("SET {k}s 1 PX 10");
  const auto request = encoded("GET {k}s");
  const auto get = decode_data_command(request.bytes).value();
  CHECK(commands.first_key(request) == "{k}s");
  auto out = std::string{"+OK\r\n"};
  CHECK(commands.answer(get, in, rows, now, out));
  CHECK(!commands.answer(get, in, rows, now + 10, out));
  CHECK(out == "+OK\r\n$1\r\n1\r\n");
}
