#include "router/redis/commands/import_commands.hpp"
#include "router/redis/rdb/dump_payload.hpp"
#include "tests/router/redis/commands/evaluator_fixture.hpp"

#include <fmt/format.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;

namespace {

struct copy_fixture : redis_fixture {
  using redis_fixture::redis_fixture;

  /// Makes the keys {k}list, {k}set, {k}hash, {k}zset and {k}stream.
  void fill(int count) {
    for (auto i = 1; i <= count; ++i)
      for (const auto* line :
           {"RPUSH {{k}}list e{0}", "SADD {{k}}set m{0}", "HSET {{k}}hash f{0} {0}",
            "ZADD {{k}}zset {0}.5 m{0}", "XADD {{k}}stream {0}-1 n {0}"})
        write(fmt::format(fmt::runtime(line), i));
    write("XGROUP CREATE {k}stream idle $");
    write("XGROUP CREATE {k}stream g 0");
    write("XREADGROUP GROUP g bob COUNT 2 STREAMS {k}stream >");
    write("XREADGROUP GROUP g ann STREAMS {k}stream >");
    write("XDEL {k}stream 1-1");
    static_cast<void>(take_events());
  }

  std::string content_of(const std::string& key) {
    const auto type = reply_to("TYPE " + key);
    const auto* line = type == "+list\r\n"   ? "LRANGE {} 0 -1"
                       : type == "+set\r\n"  ? "SORT {} ALPHA"
                       : type == "+hash\r\n" ? "HMGET {} f1 f2 f3 f299 f300"
                       : type == "+zset\r\n" ? "ZRANGE {} 0 -1 WITHSCORES"
                                             : "XINFO STREAM {} FULL COUNT 0";
    auto result = type + reply_to(fmt::format(fmt::runtime(line), key));
    if (const auto at = result.find("radix-tree-keys"); at != std::string::npos)
      result.erase(at, result.find("last-generated-id") - at);
    return result;
  }

  std::string dumped(const std::string& key) {
    const auto reply = reply_to("DUMP " + key);
    REQUIRE(reply.starts_with('$'));
    const auto begin = reply.find('\n') + 1;
    return reply.substr(begin, reply.size() - begin - 2);
  }

  std::string batch(std::uint64_t run, const std::vector<import_step>& steps) {
    if (is_always_cold)
      rows.make_cold();
    return write(batch_command(origin.database, in, run, steps));
  }

  storage::command piece(std::string_view element, bool is_first, bool is_last) const {
    auto items = std::string{};
    put_item(items, {item_kind::element, element});
    return piece_command(in, {"{k}l", items, is_first, is_last, now + 500});
  }
};

const auto copied_keys
  = std::array<std::string, 5>{"{k}list", "{k}set", "{k}hash", "{k}zset", "{k}stream"};

} // namespace

TEST_CASE_FIXTURE(
  copy_fixture, "copy: all types survive DUMP, RESTORE, COPY and RENAME") {
  SUBCASE("small") { fill(3); }
  SUBCASE("large, and on disk in another database") {
    select(3);
    fill(300);
    is_always_cold = true;
  }
  for (const auto& key : copied_keys) {
    CAPTURE(key);
    const auto original = content_of(key);
    CHECK(
      reply_to_words({"RESTORE", "{k}a", "900", dumped(key), "REPLACE"}) == "+OK\r\n");
    CHECK(reply_to("COPY {k}a {k}b") == ":1\r\n");
    CHECK(reply_to("COPY {k}a {k}b") == ":0\r\n");
    CHECK(reply_to("RENAME {k}b {k}c") == "+OK\r\n");
    CHECK(
      take_events() == "restore {k}a, copy_to {k}b, rename_from {k}b, rename_to {k}c");
    CHECK(content_of("{k}a") == original);
    CHECK(
      reply_to_words({"RESTORE", "{k}a", "1", dumped(key), "REPLACE", "ABSTTL"})
      == "+OK\r\n");
    CHECK(take_events() == "del {k}a");
    CHECK(content_of("{k}c") == original); // It shares no rows with the deleted one.
    CHECK(reply_to("PTTL {k}c") == ":900\r\n");
  }
}

TEST_CASE_FIXTURE(copy_fixture, "copy: RESTORE takes more fields than HGETALL returns") {
  auto writer = dump_writer{};
  for (auto i = 0; i < 20'000; ++i)
    writer.add({item_kind::field, std::to_string(i), "v"});
  CHECK(reply_to_words({"RESTORE", "{k}h", "0", writer.finish()}) == "+OK\r\n");
  CHECK(reply_to("HLEN {k}h") == ":20000\r\n");
  CHECK(dumped("{k}h").size() > 140'000);
}

TEST_CASE_FIXTURE(copy_fixture, "copy: RESTORE refuses a time to live that overflows") {
  write("SET {k}a old");
  CHECK(
    reply_to_words({"RESTORE", "{k}a", "9223372036854775807", dumped("{k}a"), "REPLACE"})
    == "-ERR invalid expire time in 'restore' command\r\n");
  CHECK(reply_to("GET {k}a") == "$3\r\nold\r\n");
}

TEST_CASE("copy: a value above the limits is refused, and nothing changes") {
  auto source = copy_fixture{};
  source.fill(300);
  auto small = copy_fixture{{.value_max = {1'000}, .reply_max = {1'000}}};
  small.fill(300);
  small.write("SET {k}a old");
  const auto refusal = std::string{"-ERR the value is too large for "};
  CHECK(small.reply_to("DUMP {k}list").starts_with(refusal));
  CHECK(small.reply_to("COPY {k}list {k}a REPLACE").starts_with(refusal));
  CHECK(
    small.reply_to_words({"RESTORE", "{k}a", "0", source.dumped("{k}list"), "REPLACE"})
      .starts_with(refusal));
  CHECK(small.reply_to("GET {k}a") == "$3\r\nold\r\n");
}

TEST_CASE_FIXTURE(copy_fixture, "copy: errors are those of Redis, in its order") {
  select(3);
  speak_resp3();
  write("SET a 1");
  CHECK(reply_to("DUMP none") == "_\r\n");
  CHECK(reply_to("RESTORE a x y").starts_with("-BUSYKEY"));
  CHECK(reply_to("RESTORE b -1 y") == "-ERR Invalid TTL value, must be >= 0\r\n");
  CHECK(reply_to("RESTORE b 0 y FREQ 1 IDLETIME 1") == "-ERR syntax error\r\n");
  CHECK(reply_to("RESTORE b 0 y FREQ 256").starts_with("-ERR Invalid FREQ"));
  CHECK(reply_to("COPY n n") == "-ERR source and destination objects are the same\r\n");
  CHECK(reply_to("COPY a b DB 16") == "-ERR DB index is out of range\r\n");
  CHECK(reply_to("COPY a b DB 4")
          .starts_with("-ERR Copying to another database is not supported"));
  CHECK(reply_to("COPY a b DB 3") == ":1\r\n");
}

TEST_CASE_FIXTURE(copy_fixture, "import: a slot executes each step of a run once") {
  SUBCASE("in database 0") {}
  SUBCASE("on disk in another database") {
    select(2);
    is_always_cold = true;
  }
  const auto add = encoded("INCR {k}n");
  CHECK(batch(7, {{1, false, add}, {4, false, add}}) == ":2\r\n");
  CHECK(batch(7, {{1, false, add}}) == ":1\r\n");
  CHECK(batch(7, {{4, false, add}, {5, false, add}}) == ":2\r\n");
  CHECK(reply_to("GET {k}n") == "$1\r\n3\r\n");
  CHECK(batch(8, {{1, false, add}}) == ":1\r\n");
  CHECK(batch(7, {{6, false, add}}).starts_with("-FENCED"));
  CHECK(reply_to("GET {k}n") == "$1\r\n4\r\n");
}

TEST_CASE_FIXTURE(copy_fixture, "import: a step that fails takes its batch back") {
  const auto set = import_step{1, false, encoded("SET {k}n x")};
  CHECK(
    batch(1, {set, {2, false, encoded("INCR {k}n")}}).starts_with("-STEP 1 ERR value"));
  CHECK(reply_to("EXISTS {k}n") == ":0\r\n");
  CHECK(batch(1, {set}) == ":1\r\n");
  CHECK(reply_to("EXISTS {k}n") == ":1\r\n");
}

TEST_CASE_FIXTURE(
  copy_fixture, "import: a heavy batch ends early, but not in a transaction") {
  const auto large = encoded("SETRANGE {k}s 3000000 x");
  const auto add = encoded("INCR {k}n");
  CHECK(batch(1, {{1, false, large}, {2, true, add}, {3, false, add}}) == ":2\r\n");
}

TEST_CASE_FIXTURE(copy_fixture, "import: a value appears with its last piece") {
  write("SET {k}l old");
  CHECK(storage::key_slot(staging_key(in)) == in);
  CHECK(is_staging_key(staging_key(in)));
  CHECK(batch(1, {{1, false, piece("z", false, true)}}).starts_with("-STEP 0"));
  batch(1, {{1, false, piece("abandoned", true, false)}});
  batch(1, {{2, false, piece("a", true, false)}, {3, false, piece("b", false, false)}});
  CHECK(reply_to("GET {k}l") == "$3\r\nold\r\n");
  batch(1, {{4, false, piece("c", false, true)}});
  CHECK(reply_to("LRANGE {k}l 0 -1") == "*3\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\nc\r\n");
  CHECK(reply_to("PTTL {k}l") == ":500\r\n");
  CHECK(reply_to_words({"EXISTS", staging_key(in)}) == ":0\r\n");
}

TEST_CASE_FIXTURE(copy_fixture, "import: a release gives a held key its own expiry") {
  write(fmt::format("SET {{k}}a 1 PXAT {}", held_expiry + now + 70));
  write(fmt::format("SET {{k}}b 1 PXAT {}", held_expiry + now - 70));
  for (const auto run : {1U, 2U})
    batch(
      run, {{1, false, release_command("{k}a")}, {2, false, release_command("{k}b")}});
  CHECK(reply_to("PTTL {k}a") == ":70\r\n");
  CHECK(reply_to("EXISTS {k}b") == ":0\r\n");
}

TEST_CASE_FIXTURE(copy_fixture, "import: a walk in small steps passes each item once") {
  fill(300);
  for (const auto& key : copied_keys) {
    CAPTURE(key);
    auto whole = value_digest{};
    REQUIRE(!read_dump(dumped(key), {}, [&whole](const value_item& x) {
      whole.add(x);
      return true;
    }));
    const auto reply = query(digest_command({}, key, {})).value();
    CHECK(read_digest_reply(reply).value().digest == whole);
    auto stepwise = value_digest{};
    auto at = walk_cursor{};
    auto step_count = 0;
    for (auto is_done = false; !is_done; ++step_count) {
      REQUIRE(step_count < 1'000);
      auto view = live_rows{rows, in, now};
      is_done = walk_value(
        view, key, view.find(key).value(), at, {1}, [&](const value_item& x) {
          stepwise.add(x);
          return true;
        });
    }
    CHECK(step_count > 10);
    CHECK(stepwise == whole);
  }
}
