#include "actors/base/random.hpp"
#include "router/front/room/line.hpp"

#include <chrono>
#include <cstdint>
#include <set>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

using namespace std::chrono_literals;

room_line line_with(const room_rule& rule, std::uint64_t visitors) {
  auto result = room_line{.secret = "s"};
  result.follow(rule, wall_point{});
  result.issue(visitors);
  return result;
}

TEST_CASE("room_line: an empty room saves up one second, however long it is empty") {
  auto line = line_with({.admit = {10}}, 1);
  CHECK(line.serving == 1);
  line.advance(1h);
  line.issue(100);
  CHECK(line.serving == 11);
  line.advance(1h + 99ms);
  CHECK(line.serving == 11);
  line.advance(1h + 3s);
  CHECK(line.serving == 41);
}

TEST_CASE("room_line: a slow room admits its first visitor at once") {
  auto line = line_with({.admit = {2, 1min}}, 3);
  CHECK(line.serving == 1);
  CHECK(line.seconds_until(3) == 60);
}

TEST_CASE("room_line: a full room calls the next ones when passes end") {
  auto line = line_with({.admit = {100}, .active_max = 5, .stay = 64s}, 12);
  line.advance(63s);
  CHECK(line.serving == 5);
  CHECK(line.seconds_until(6) == 1);
  CHECK(line.seconds_until(11) == 65);
  line.advance(64s);
  CHECK(line.serving == 10);
  CHECK(line.expired == 5);
}

TEST_CASE("room_line: the schedule does not depend on the steps, and keeps its limits") {
  for (auto seed = 1U; seed <= 30; ++seed) {
    CAPTURE(seed);
    auto random = random_source{seed};
    const auto rate = static_cast<std::uint32_t>(random.between(1, 60));
    const auto most = random.below(3) * 40;
    const auto stay = random.between(1s, 9s);
    const auto start
      = line_with({.admit = {rate}, .active_max = most, .stay = stay}, 500);
    auto line = start;
    while (line.waiting() > 0) {
      const auto place = random.between(line.serving + 1, line.issued);
      const auto wait = std::chrono::duration<double>{line.seconds_until(place)};
      auto later = line;
      later.advance(line.at + std::chrono::floor<duration>(wait) - 1us);
      REQUIRE(later.serving < place);
      line.advance(line.at + random.between(0s, 3s));
      auto at_once = start;
      at_once.advance(line.at);
      REQUIRE(at_once == line);
      REQUIRE(line.serving <= rate + static_cast<std::uint64_t>(line.at * rate / 1s) + 1);
      REQUIRE((most == 0 || line.active() <= most));
      REQUIRE(decode_line(encode_line(line)) == line);
    }
  }
}

TEST_CASE("room_line: a draw gives each place once, and depends on the key") {
  const auto rule = room_rule{.opens = wall_point{1h}};
  for (const auto count : {1U, 2U, 17U, 256U, 1000U}) {
    auto line = line_with(rule, count);
    CHECK(line.serving == 0);
    line.follow(rule, wall_point{1h});
    line.issue(1);
    auto places = std::set<std::uint64_t>{};
    auto same_count = 0;
    auto first_half_ahead = 0;
    for (auto number = 1U; number <= count; ++number) {
      const auto place = line.place_of(number, {1, 2});
      places.insert(place);
      same_count += place == line.place_of(number, {1, 3}) ? 1 : 0;
      first_half_ahead += number <= 500 && place <= 500 ? 1 : 0;
    }
    CHECK(places.size() == count);
    CHECK(*places.begin() == 1);
    CHECK(*places.rbegin() == count);
    CHECK(line.place_of(count + 1, {1, 2}) == count + 1);
    CHECK(same_count < 10);
    if (count == 1000)
      CHECK((first_half_ahead > 200 && first_half_ahead < 300));
  }
}

TEST_CASE("room_line: a node whose clock is behind does not close the room again") {
  const auto rule = room_rule{.opens = wall_point{1h}};
  auto line = line_with(rule, 5);
  line.follow(rule, wall_point{1h});
  CHECK(line.follows(rule, wall_point{59min}));
}

TEST_CASE("room_line: a second opening draws among those who still wait") {
  auto line = line_with({.opens = wall_point{1h}}, 50);
  line.follow({.opens = wall_point{1h}}, wall_point{1h});
  line.advance(9s);
  const auto before = line;
  line.follow({.opens = wall_point{2h}}, wall_point{1h});
  line.issue(20);
  line.advance(20s);
  CHECK(line.serving == 10);
  line.follow({.opens = wall_point{2h}}, wall_point{2h});
  auto places = std::set<std::uint64_t>{};
  for (auto number = 1U; number <= 70; ++number) {
    places.insert(line.place_of(number, {}));
    if (before.place_of(number, {}) <= 10)
      CHECK(line.place_of(number, {}) == before.place_of(number, {}));
  }
  CHECK(places.size() == 70);
}

TEST_CASE("room_line: new terms apply at once") {
  auto line = line_with({.admit = {1, 1h}, .stay = 1h}, 100);
  line.follow({.admit = {10}, .stay = 64s}, {});
  line.advance(1s);
  CHECK(line.serving == 11);
  CHECK(line.end_of_pass(1) == 64s);
}

TEST_CASE("room_line: a record that breaks the rules is refused") {
  const auto good = line_with({.admit = {10}}, 100);
  auto bad = std::vector<room_line>(8, good);
  bad[0].serving += 1;
  bad[1].issued = 3;
  bad[2].terms.stay = 0s;
  bad[3].draws = {{5, 4}};
  bad[4].at = duration::max();
  bad[5].secret.clear();
  bad[6].revoked = {11};
  bad[7].revoked = bad[7].unseen = {2};
  CHECK(decode_line(encode_line(good)) == good);
  for (const auto& x : bad)
    CHECK(!decode_line(encode_line(x)));
  CHECK(!decode_line("\xff"));
}

TEST_CASE("room_line: the wait leaves out the passes that were revoked") {
  auto line = line_with({.active_max = 4, .stay = 64s}, 6);
  line.advance(10s);
  line.unseen = {1, 3, 4};
  line.revoke(4);
  CHECK(line.revoked == std::vector<std::uint64_t>{1, 3});
  line.advance(20s);
  line.issue(3);
  CHECK(line.serving == 6);
  CHECK(line.seconds_until(7) == 45);
  CHECK(line.seconds_until(8) == 47);
  CHECK(line.seconds_until(9) == 54);
  CHECK(decode_line(encode_line(line)) == line);
  line.advance(67s);
  CHECK(line.serving == 8);
  CHECK(line.revoked.empty());
}

TEST_CASE("room_line: the record stays small when no cookie comes back") {
  const auto line = line_with({.admit = {50'000}, .active_max = 50'000}, 50'000);
  CHECK(line.active() == 50'000);
  CHECK(encode_line(line).size() < 11'000);
}

} // namespace
} // namespace troupe::router
