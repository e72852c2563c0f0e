#include "actors/base/random.hpp"
#include "actors/base/text.hpp"
#include "router/redis/port/joined_writes.hpp"
#include "tests/router/redis/port/served_fixture.hpp"

#include <array>
#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace troupe::router::redis {
namespace {

struct joining_fixture : test::served_fixture {
  /// Inline requests are not parsed in batches, so this sends arrays.
  void send_together(const std::vector<std::string>& lines) {
    auto bytes = std::string{};
    for (const auto& x : lines)
      put_bulk_array(bytes, split_words(x));
    receive(bytes);
  }

  std::string replies_to(const std::vector<std::string>& lines) {
    send_together(lines);
    serve();
    return pipeline.take_replies();
  }
};

} // namespace

TEST_CASE_FIXTURE(
  joining_fixture, "joined writes: share a request, but not their errors") {
  CHECK(talk("SELECT 1,SET text x") == "+OK\r\n+OK\r\n");
  CHECK(
    replies_to(
      {"LPUSH a 1", "LPUSH text 2", "LPUSH a 3", "LINDEX a 0", "INCR n", "INCR n"})
    == ":1\r\n" + error_reply(wrong_type) + ":2\r\n$1\r\n3\r\n:1\r\n:2\r\n");
  CHECK(request_count() == 4);
  CHECK(pipeline.is_idle());
}

TEST_CASE_FIXTURE(
  joining_fixture, "joined writes: each gets the failure of the request") {
  send_together({"SADD a 1", "SADD a 2", "PING"});
  REQUIRE(request_count() == 1);
  CHECK(pipeline.in_flight_count() == 2);
  end(out.requests[0].ticket, {data_status::unknown, shard_id{1}, {}, {}, "why"});
  CHECK(pipeline.take_replies() == "-UNKNOWN why\r\n-UNKNOWN why\r\n+PONG\r\n");
}

TEST_CASE_FIXTURE(joining_fixture, "joined writes: a full disk judges each retry alone") {
  send_together({"SADD a 1", "SADD a 2"});
  end(out.requests[0].ticket, {data_status::disk_full, shard_id{1}, {}, {}, "why"});
  send_together({"SADD a 1", "SADD a 2"});
  CHECK(request_count() == 3);
}

TEST_CASE_FIXTURE(joining_fixture, "joined writes: others stay apart") {
  auto lines = std::vector<std::string>{"LPUSH a 1", "LPUSH a 2"};
  SUBCASE("another command") { lines[1] = "RPUSH a 2"; }
  SUBCASE("another slot") {
    config.overlap = overlap_mode::all;
    lines[1] = "LPUSH b 2";
  }
  SUBCASE("a long value") { lines[1] += std::string(1'024, 'x'); }
  SUBCASE("removals, which a full disk allows") { lines = {"SREM a 1", "SREM a 2"}; }
  SUBCASE("what release 0.2 executes") { lines = {"SET a 1", "SET a 2"}; }
  SUBCASE("a small limit for changes") { config.limits.request_max = kib(200); }
  SUBCASE("values that may be huge") { config.limits.bulk_max = mib(200); }
  restart();
  send_together(lines);
  CHECK(request_count() == 2);
}

TEST_CASE("joined writes: not if something may happen between them") {
  const auto words = split_words("SET a 1");
  auto x = data_command{};
  REQUIRE(parse_data_command(*find_command("set"), words, x).empty());
  x.origin.database.id = 1;
  const auto awaited = std::make_unique<awaited_keys>();
  CHECK(may_join(x, awaited.get()));
  SUBCASE("a blocked client's turn") { awaited->add(1, "a", 1); }
  SUBCASE("an eviction") { x.origin.database.bytes_max = 1'000'000; }
  SUBCASE("a long reply") { x.add(data_flag::reply_old); }
  CHECK_FALSE(may_join(x, awaited.get()));
}

TEST_CASE("joined writes: random pipelines do what their single commands do") {
  constexpr auto forms
    = std::array{"LPUSH {0} {1}{2}",     "RPUSH {0} {1}{2}", "SADD {0} {1}{2}",
                 "ZADD {0} {1} {1}{2}",  "HSET {0} {1} {2}", "HINCRBY {0} {1} 1",
                 "SET {0} {1} NX EX 99", "INCR {0}"};
  auto random = random_source{1};
  auto joined = joining_fixture{};
  auto single = joining_fixture{};
  REQUIRE(joined.talk("SELECT 1") == single.talk("SELECT 1"));
  for (auto round = 0; round < 100; ++round) {
    const auto kind = random() % forms.size();
    auto lines = std::vector<std::string>(1 + random() % 50);
    for (auto& x : lines) {
      const auto key = kind + random() % 3; // Some have another type.
      x = fmt::format(
        fmt::runtime(forms.at(kind)), key, random() % 200, std::string(100, 'x'));
    }
    for (const auto* x :
         {"LRANGE {} 0 -1", "ZRANGE {} 0 -1", "HLEN {}", "DEL {}", "DBSIZE"})
      lines.push_back(fmt::format(fmt::runtime(x), random() % 10));
    auto expected = std::string{};
    for (const auto& x : lines)
      expected += single.talk(x);
    REQUIRE(joined.replies_to(lines) == expected);
  }
  CHECK(3 * joined.request_count() < single.request_count());
}

} // namespace troupe::router::redis
