#include "tests/router/redis/port/pipeline_fixture.hpp"

#include <sstream>
#include <string>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;
using namespace troupe::test;

namespace {

/// As a library sends it, so that it gets into a batch.
std::string as_array(const std::string& line) {
  auto body = std::string{};
  auto count = std::size_t{0};
  auto words = std::istringstream{line};
  for (auto word = std::string{}; words >> word; ++count)
    put_bulk(body, word);
  return '*' + std::to_string(count) + "\r\n" + body;
}

/// Whether the second command leaves before the first is answered.
bool overlaps(
  const std::string& first, const std::string& second,
  overlap_mode mode = overlap_mode::loads) {
  auto counts = std::vector<std::size_t>{};
  const auto inputs = std::vector<std::string>{
    first + "\r\n" + second + "\r\n", as_array(first) + as_array(second)};
  for (const auto& input : inputs) {
    auto f = pipeline_fixture{};
    f.config.overlap = mode;
    f.restart();
    f.receive(input);
    counts.push_back(f.request_count());
    f.answer(1, "+OK\r\n");
    REQUIRE(f.request_count() == 2);
    REQUIRE(f.out.command_count == 2);
  }
  REQUIRE(counts[0] == counts[1]);
  return counts[0] == 2;
}

} // namespace

TEST_CASE("command_order: a command waits for earlier writes to other slots") {
  for (const auto* second :
       {"DEL b", "GET b", "SET b 1 NX", "SET b 1 GET", "EXPIRE b 1 GT"})
    CHECK_FALSE(overlaps("SET a 1", second));
  CHECK_FALSE(overlaps("INCR a", "SET b 1"));
  CHECK(overlaps("INCR a", "DEL {a}b"));
}

TEST_CASE("command_order: a write waits for earlier reads of other slots") {
  CHECK_FALSE(overlaps("GET a", "DEL b"));
  CHECK(overlaps("GET a", "GET b", overlap_mode::nothing));
}

TEST_CASE("command_order: loads overlap unless the setting forbids it") {
  for (const auto* second : {"SET b 1 EX 5", "HSET b f 1", "EXPIRE b 1"}) {
    CHECK(overlaps("SET a 1", second));
    CHECK_FALSE(overlaps("SET a 1", second, overlap_mode::nothing));
  }
  CHECK(overlaps("INCR a", "DEL b", overlap_mode::all));
}

TEST_CASE_FIXTURE(pipeline_fixture, "command_order: a command waits for all of a load") {
  receive("SET a 1\r\nSET b 1\r\nDEL b\r\n");
  answer(2, "+OK\r\n");
  CHECK(request_count() == 2);
  CHECK_FALSE(pipeline.wants_input());
  answer(1, "+OK\r\n");
  CHECK(request_count() == 3);
}

TEST_CASE_FIXTURE(
  pipeline_fixture, "command_order: a transaction is a write like others") {
  receive("SET a 1\r\nMULTI\r\nDEL b\r\nEXEC\r\nGET a\r\n");
  CHECK(request_count() == 1);
  answer(1, "+OK\r\n");
  CHECK(request_count() == 2);
  answer(2, "*1\r\n:1\r\n");
  CHECK(request_count() == 3);
}

TEST_CASE_FIXTURE(
  pipeline_fixture, "command_order: cluster clients and other databases never wait") {
  receive("SELECT 1\r\nINCR a\r\nDEL b\r\n");
  CHECK(request_count() == 2);
  restart({.is_cluster_port = true});
  receive("INCR a\r\nDEL b\r\n");
  CHECK(request_count() == 4);
}

TEST_CASE_FIXTURE(
  pipeline_fixture, "command_order: the replies of pops fit what a master stores") {
  for (auto i = 0; i < 200; ++i)
    ask("LPOP a");
  CHECK(pipeline.in_flight_count() == 1);
  SUBCASE("large ones") {
    answer(1, std::string(kib(200).bytes, 'x'));
    CHECK(pipeline.in_flight_count() == 2);
  }
  SUBCASE("small ones") {
    answer(1, "$-1\r\n");
    CHECK(pipeline.in_flight_count() == 64);
  }
}
