#include "tests/router/redis/commands/evaluator_fixture.hpp"

#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;
using namespace std::string_literals;

namespace {

struct hyperloglog_fixture : redis_fixture {
  int visitor_count = 0;

  void add_visitors_up_to(int count) {
    auto words = std::vector<std::string>{"PFADD", "{k}a"};
    while (visitor_count < count)
      words.push_back("visitor" + std::to_string(visitor_count++));
    REQUIRE(reply_to_words(words) == ":1\r\n");
  }

  [[nodiscard]] std::string bytes_of(const std::string& key) const {
    return rows.all().at({{in, storage::space::keys}, key}).bytes;
  }
};

std::uint32_t hll_checksum(const std::string& bytes) {
  auto result = std::uint32_t{0};
  for (const auto x : bytes)
    result = result * 31 + static_cast<std::uint8_t>(x);
  return result;
}

const auto sparse_hll_header = "HYLL\1\0\0\0\0\0\0\0\0\0\0\x80"s;

} // namespace

TEST_CASE_FIXTURE(
  hyperloglog_fixture,
  "hyperloglog: has the bytes and counts of Redis, sparse and dense") {
  struct recorded {
    int visitors;
    std::size_t bytes;
    std::uint32_t checksum;
    int count;
  };
  for (const auto& x : std::vector<recorded>{
         {3, 27, 962'321'725, 3},
         {1'000, 1'913, 25'467'820, 996},
         {1'600, 2'893, 2'588'146'829, 1'603},
         {2'000, 12'304, 4'248'279'451, 2'008},
         {100'000, 12'304, 2'707'496'877, 99'474}}) {
    CAPTURE(x.visitors);
    add_visitors_up_to(x.visitors);
    CHECK(bytes_of("{k}a").size() == x.bytes);
    CHECK(hll_checksum(bytes_of("{k}a")) == x.checksum);
    CHECK(reply_to("PFCOUNT {k}a") == integer_reply(x.count));
  }
}

TEST_CASE_FIXTURE(
  hyperloglog_fixture,
  "hyperloglog: a merge is dense only if it must be, or a source is") {
  add_visitors_up_to(1'000);
  CHECK(reply_to("PFMERGE {k}b {k}a") == "+OK\r\n");
  CHECK(bytes_of("{k}b").size() < 2'000);
  add_visitors_up_to(2'000);
  CHECK(reply_to("PFMERGE {k}b {k}a") == "+OK\r\n");
  CHECK(bytes_of("{k}b") == bytes_of("{k}a"));
}

TEST_CASE_FIXTURE(
  hyperloglog_fixture,
  "hyperloglog: a count that Redis has stored holds until a change") {
  reply_to_words({"SET", "{k}a", "HYLL\1\0\0\0\x07\0\0\0\0\0\0\0\x7f\xff"s});
  CHECK(reply_to("PFCOUNT {k}a") == ":7\r\n");
  add_visitors_up_to(3);
  CHECK(reply_to("PFCOUNT {k}a") == ":3\r\n");
}

TEST_CASE_FIXTURE(
  hyperloglog_fixture, "hyperloglog: runs that do not cover the registers are refused") {
  for (const auto& runs :
       {""s, "\x7f"s, "\x7f\xfe"s, "\x7f\xff\x83"s, "\x7f\xff\x7f\xff"s,
        std::string(40'000, '\xff')}) {
    reply_to_words({"SET", "{k}a", sparse_hll_header + runs});
    for (const auto* line : {"PFCOUNT {k}a", "PFMERGE {k}a", "PFMERGE {k}b {k}a"})
      CHECK(reply_to(line).starts_with("-INVALIDOBJ"));
  }
  CHECK(reply_to("EXISTS {k}b") == ":0\r\n");
}

TEST_CASE_FIXTURE(
  hyperloglog_fixture, "hyperloglog: PFADD changes nothing if it meets damage halfway") {
  reply_to_words({"SET", "{k}a", sparse_hll_header + "\x7e\xff"});
  auto words = std::vector<std::string>{"PFADD", "{k}a"};
  for (auto i = 0; i < 1'000; ++i)
    words.push_back(std::to_string(i));
  CHECK(reply_to_words(words).starts_with("-INVALIDOBJ"));
  CHECK(effects.empty());
}

TEST_CASE_FIXTURE(hyperloglog_fixture, "hyperloglog: any dense registers give a count") {
  reply_to_words({"SET", "{k}a", "HYLL\0"s + std::string(12'299, '\xff')});
  CHECK(reply_to("PFCOUNT {k}a") == ":4611686018427387904\r\n");
}

TEST_CASE_FIXTURE(hyperloglog_fixture, "hyperloglog: a command takes 10000 keys") {
  auto words = std::vector<std::string>(10'001, "{k}a");
  words[0] = "PFCOUNT";
  CHECK(reply_to_words(words) == ":0\r\n");
  words.emplace_back("{k}a");
  CHECK(reply_to_words(words).starts_with("-ERR more than 10000 keys"));
}
