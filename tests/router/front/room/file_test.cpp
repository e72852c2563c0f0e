#include "actors/base/iso_time.hpp"
#include "router/front/routes/front_file.hpp"

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

using namespace std::chrono_literals;

front::rules rules_with_rooms(const std::string& text) {
  const auto rules = front::parse_front_rules(text, "f");
  REQUIRE_MESSAGE(rules, render(rules.error()));
  return *rules;
}

TEST_CASE("room_file: all keys are read, and routes inherit the room of their site") {
  const auto rules = rules_with_rooms(R"(
[rooms.sale]
admit = "200/s"
active_max = 5000
stay = "2 min"
opens = "2027-01-01T00:30:00+01:30"
session_cookie = "sid"
sessions_max = 2
[[sites]]
room = "sale"
routes = [{prefix = "/", text = "a"}, {prefix = "/free", text = "b", room = false}])");
  const auto& room = rules.rooms.at("sale");
  CHECK(room.admit.interval() == 5ms);
  CHECK(room.active_max == 5000);
  CHECK(room.stay == 2min);
  CHECK(iso_time(*room.opens) == "2026-12-31T23:00:00.000Z");
  CHECK(room.session_cookie == "sid");
  CHECK(room.sessions_max == 2);
  CHECK(rules.routes.at(1).room == "sale");
  CHECK(rules.routes.at(2).room.empty());
}

TEST_CASE("room_file: a route may describe its room in place") {
  const auto rules = rules_with_rooms(R"(routes = [
    {prefix = "/a", text = "a", room = {admit = "5/min"}},
    {prefix = "/b", text = "b", room = {admit = "5/min"}},
    {prefix = "/c", text = "c", room = {name = "c", admit = "1/s"}}])");
  CHECK(rules.rooms.size() == 2);
  CHECK(rules.rooms.at("default").admit.interval() == 12s);
  CHECK(rules.routes.at(1).room == "default");
  CHECK(rules.routes.at(2).room == "c");
}

TEST_CASE("room_file: mistakes are reported with their line") {
  const auto room = std::string{"[rooms.a]\nadmit = '1/s'\n"};
  const auto route = std::string{"[[routes]]\nprefix = '/'\ntext = 'a'\n"};
  const auto mistakes = std::vector<std::pair<std::string, std::string>>{
    {"[rooms.a]\nstay = '1 s'", "admit"},
    {"[rooms.a]\nadmit = 200", "f:2: admit is a rate"},
    {"[rooms.a]\nadmit = '0/s'", "f:2: admit: '0/s' is no rate"},
    {"[rooms.'a;b']\nadmit = '1/s'", "f:1: the name of a room"},
    {room + "stay = '10 ms'", "f:3: stay must be from 1 s"},
    {room + "active_max = 0", "f:3: active_max must be"},
    {room + "opens = '2026-12-31 23:00:00'", "f:3: opens is a time with its zone"},
    {room + "opens = 2026-12-31T23:00:00Z", "in quotes"},
    {room + "opens = '2027-02-29T00:00:00Z'", "f:3: opens: there is no day 2027-02-29"},
    {room + "session_cookie = 'a b'", "f:3: session_cookie is the name"},
    {room + "sessions_max = 2", "f:3: sessions_max needs session_cookie"},
    {room + "page = '/srv/wait.html'", "f:3: page is the HTML itself"},
    {room + "return_within = '5 s'", "f:3: return_within must be"},
    {room + "return_within = '1 min'", "f:3: return_within needs active_max"},
    {room + "admit_alone = true", "f:3: admit_alone is a rate"},
    {room + "sty = '1 s'", "did you mean 'stay'"},
    {route + "room = 'b'", "f:4: there is no room 'b'"},
    {route + "room = true", "f:4: room is the name of a room"},
    {room + route + "room = {name = 'a', admit = '2/s'}", "f:6: there is another room"}};
  for (const auto& x : mistakes) {
    const auto rules = front::parse_front_rules(x.first, "f");
    REQUIRE_MESSAGE(!rules, x.first);
    const auto sentence = sentence_of(rules.error());
    CHECK_MESSAGE(sentence.find(x.second) != std::string::npos, sentence);
  }
}

} // namespace
} // namespace troupe::router
