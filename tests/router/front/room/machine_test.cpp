#include "router/front/room/machine.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

using namespace std::chrono_literals;

/// One machine, with a storage that answers at once, or never.
struct lone_machine {
  explicit lone_machine(const room_rule& rule) : machine{rule, random_source{1}} {}

  room_decision ask(const std::string& ticket = {}, const std::string& session = {}) {
    if (auto decision = machine.decide({ticket, session}, at))
      return *decision;
    const auto id = *machine.hold({ticket, session}, at);
    for (perform(machine.tick(at)); !answers.contains(id);)
      pass(10ms);
    return answers.at(id);
  }

  void pass(duration time) {
    at = {at.now + time, at.wall + time};
    perform(machine.tick(at));
  }

  void run_for(duration time) {
    for (; time > 0s; time -= 500ms)
      pass(500ms);
  }

  void perform(const room_machine::output& out) {
    for (const auto& x : out.answers)
      answers[x.request] = x.decision;
    if (is_down)
      return;
    for (const auto& x : out.claims) {
      const auto row = with_claim(rows[x.row], x);
      rows[x.row] = row.value_or(rows[x.row]);
      perform(machine.claimed(
        x.request, row ? claim_result::granted : claim_result::refused, at));
    }
    if (out.put) {
      record = out.put->line;
      perform(machine.written(++version, at));
    }
    if (out.read)
      perform(machine.seen(version, record, at));
  }

  room_machine machine;
  room_moment at{time_point{5h}, wall_point{100h}};
  room_line record{.secret = "s"};
  std::uint64_t version = 0;
  std::map<std::string, std::string> rows;
  std::map<std::uint64_t, room_decision> answers;
  bool is_down = false;
};

TEST_CASE("room_machine: the first visitor gets in, and the second one at its turn") {
  auto x = lone_machine{{.admit = {6, 1min}}};
  const auto first = x.ask();
  CHECK(first.outcome == room_outcome::admitted);
  CHECK(x.ask(first.ticket).outcome == room_outcome::passed);
  const auto second = x.ask();
  CHECK(second.outcome == room_outcome::waiting);
  CHECK(second.place == 2);
  CHECK(second.position == 1);
  x.pass(9s);
  CHECK(x.ask(second.ticket).outcome == room_outcome::waiting);
  x.pass(1s);
  CHECK(x.ask(second.ticket).outcome == room_outcome::admitted);
}

TEST_CASE("room_machine: a ticket that is shown again gets no longer pass") {
  auto x = lone_machine{{.stay = 64s}};
  x.ask();
  const auto ticket = x.ask().ticket;
  x.pass(1s);
  const auto pass = x.ask(ticket).ticket;
  x.pass(60s);
  CHECK(x.ask(ticket).ticket == pass);
  x.pass(5s);
  CHECK(x.ask(ticket).place == 3);
  CHECK(x.ask(pass).place == 4);
}

TEST_CASE("room_machine: a changed cookie, or that of another room, gets a new number") {
  auto x = lone_machine{{.admit = {1, 1h}}};
  const auto pass = x.ask().ticket;
  for (std::size_t i = 0; i < pass.size(); ++i) {
    auto changed = pass;
    changed[i] = changed[i] == '1' ? '2' : '1';
    CHECK(x.ask(changed).place == i + 2);
    CHECK(!read_ticket(pass.substr(0, i), room_key({}, "s")));
  }
  CHECK(read_ticket(pass, room_key({}, "s")));
  CHECK(!read_ticket(pass, room_key({}, "t")));
  CHECK(!read_ticket(pass, room_key({1, 0}, "s")));
}

TEST_CASE("room_machine: the mark of a session is no signature") {
  const auto key = room_key({}, "s");
  const auto text = std::string{"1.1.ff.0."};
  CHECK((sip_hash(key, text) | 1) != session_mark(text, key));
}

TEST_CASE("room_machine: a pass follows a login, but serves only sessions_max sessions") {
  auto x = lone_machine{{.admit = {1, 1h}, .session_cookie = "sid", .sessions_max = 2}};
  const auto anonymous = x.ask().ticket;
  const auto first = x.ask(anonymous, "a");
  CHECK(first.outcome == room_outcome::admitted);
  CHECK(x.ask(first.ticket, "a").outcome == room_outcome::passed);
  CHECK(x.ask(first.ticket).outcome == room_outcome::passed);
  CHECK(x.ask(first.ticket, "b").outcome == room_outcome::admitted);
  CHECK(x.ask(anonymous, "a").ticket == first.ticket);
  CHECK(x.ask(first.ticket, "c").place == 2);
  CHECK(x.ask(anonymous, "c").place == 3);
}

TEST_CASE("room_machine: without the storage the line moves on, and nobody joins it") {
  auto x = lone_machine{{.admit = {6, 1min}, .session_cookie = "sid"}};
  const auto pass = x.ask().ticket;
  const auto ticket = x.ask().ticket;
  x.is_down = true;
  const auto before = x.at.now;
  const auto newcomer = x.ask();
  CHECK(newcomer.outcome == room_outcome::unavailable);
  CHECK(newcomer.ticket.empty());
  CHECK(x.at.now - before == room_machine::hold_max);
  CHECK(x.ask(pass, "a").ticket == pass);
  x.pass(2s);
  CHECK(x.ask(ticket).outcome == room_outcome::admitted);
}

TEST_CASE("room_machine: early visitors get their place at the opening") {
  auto x = lone_machine{{.opens = wall_point{100h + 30s}}};
  const auto first = x.ask();
  const auto second = x.ask();
  CHECK(first.outcome == room_outcome::early);
  CHECK(first.wait_seconds == 30);
  x.at = {x.at.now + 30s, x.at.wall + 30s};
  CHECK(x.ask(first.ticket).place + x.ask(second.ticket).place == 3);
  CHECK(x.ask().place == 3);
}

TEST_CASE("room_machine: a front that gets new rules late does not undo the draw") {
  auto x = lone_machine{{.admit = {1, 1h}, .opens = wall_point{200h}}};
  auto tickets = std::vector<std::string>(20);
  for (auto& ticket : tickets)
    ticket = x.ask().ticket;
  const auto opened = room_rule{.admit = {1, 1h}, .opens = wall_point{50h}};
  x.record.follow(opened, x.at.wall); // By another front.
  ++x.version;
  const auto drawn = x.record;
  x.pass(500ms);
  CHECK(x.ask().place == 21);
  x.machine.rule_is(opened);
  x.pass(3s);
  for (std::size_t i = 0; i < tickets.size(); ++i)
    CHECK(x.ask(tickets[i]).place == drawn.place_of(i + 1, room_key({}, "s")));
}

TEST_CASE("room_machine: the rule of another front does not hold for long") {
  auto x = lone_machine{{.admit = {1, 1h}}};
  x.ask();
  x.record.follow({.admit = {2, 1h}}, x.at.wall);
  ++x.version;
  x.pass(500ms);
  CHECK(x.record.terms.interval == 30min);
  x.pass(2s);
  CHECK(x.record.terms.interval == 1h);
}

TEST_CASE("room_machine: sessions that differ only at a far end are different") {
  auto x = lone_machine{{.admit = {1, 1h}, .session_cookie = "sid", .sessions_max = 1}};
  const auto start = std::string(5'000, 'x');
  const auto pass = x.ask({}, start + ";a").ticket;
  CHECK(x.ask(pass, start + ";a").outcome == room_outcome::passed);
  CHECK(x.ask(pass, start + ";b").outcome == room_outcome::waiting);
}

TEST_CASE("room_machine: a wall clock that jumps admits nobody") {
  auto x = lone_machine{{.admit = {1, 1min}}};
  x.ask();
  const auto ticket = x.ask().ticket;
  x.at.wall += 24h;
  x.pass(2s);
  CHECK(x.ask(ticket).outcome == room_outcome::waiting);
  x.machine = room_machine{x.machine.rule(), random_source{2}};
  x.at.wall += 24h;
  CHECK(x.ask(ticket).outcome == room_outcome::waiting);
}

TEST_CASE("room_machine: a pass ends also while no front runs") {
  auto x = lone_machine{{.stay = 1min}};
  const auto pass = x.ask().ticket;
  x.machine = room_machine{x.machine.rule(), random_source{2}};
  x.at = {time_point{1s}, x.at.wall + 2min};
  CHECK(x.ask(pass).place == 2);
}

TEST_CASE("room_machine: a room without a line is not written") {
  auto x = lone_machine{{}};
  x.ask();
  const auto before = x.version;
  for (auto i = 0; i < 100; ++i)
    x.pass(500ms);
  CHECK(x.version == before);
}

TEST_CASE("room_machine: the number of held requests is limited") {
  auto x = lone_machine{{}};
  for (std::size_t i = 0; i < room_machine::held_count_max; ++i)
    REQUIRE(x.machine.hold({}, x.at));
  CHECK(!x.machine.hold({}, x.at));
}

TEST_CASE(
  "room_machine: a full room takes back the passes whose cookie has not come back") {
  auto x = lone_machine{{.admit = {100}, .active_max = 3}};
  const auto used = x.ask().ticket;
  const auto dropped = x.ask().ticket;
  const auto late = x.ask().ticket;
  x.ask(used);
  const auto ticket = x.ask().ticket;
  x.run_for(59s);
  CHECK(x.ask(ticket).outcome == room_outcome::waiting);
  x.run_for(3s);
  CHECK(x.ask(ticket).outcome == room_outcome::admitted);
  CHECK(x.ask(late).outcome == room_outcome::passed); // Nobody has needed it.
  const auto again = x.ask(dropped);
  CHECK(again.place == 5);
  x.run_for(5min);
  CHECK(x.ask(again.ticket).outcome == room_outcome::waiting);
  CHECK(x.ask(used).outcome == room_outcome::passed);
}

TEST_CASE(
  "room_machine: after an outage, other fronts have time to report their cookies") {
  auto x = lone_machine{{.active_max = 1}};
  x.ask();
  x.ask();
  x.is_down = true;
  x.run_for(2min);
  x.is_down = false;
  x.perform(x.machine.failed(x.at));
  x.run_for(59s);
  CHECK(x.record.revoked.empty());
  x.run_for(3s);
  CHECK(x.record.revoked.size() == 1);
}

TEST_CASE("room_machine: admit_alone lets visitors in while the storage is away") {
  auto x = lone_machine{{.active_max = 3, .admit_alone = limit_rate{1, 10s}}};
  x.ask();
  x.is_down = true;
  const auto first = x.ask();
  CHECK(first.outcome == room_outcome::admitted);
  for (const auto outcome :
       {room_outcome::unavailable, room_outcome::admitted, room_outcome::unavailable,
        room_outcome::unavailable}) {
    x.pass(6s);
    CHECK(x.machine.decide({}, x.at).value().outcome == outcome);
  }
  x.is_down = false;
  x.perform(x.machine.failed(x.at));
  x.pass(1s);
  CHECK(x.ask(first.ticket).outcome == room_outcome::passed);
  CHECK(x.ask().place == 2);
}

TEST_CASE("room_machine: admit_alone lets nobody pass the line or the opening") {
  auto busy = lone_machine{{.admit = {1, 1h}, .admit_alone = limit_rate{}}};
  busy.ask();
  busy.ask();
  auto early = lone_machine{{.opens = wall_point{200h}, .admit_alone = limit_rate{}}};
  early.pass(1s);
  for (auto* x : {&busy, &early}) {
    x->is_down = true;
    CHECK(x->ask().outcome == room_outcome::unavailable);
  }
}

TEST_CASE(
  "room_machine: a line that a slow front begins makes no jump, and loses no time") {
  auto x = lone_machine{{.admit = {10}}};
  x.ask();
  x.run_for(10s);
  x.record.advance(8s); // By another front.
  x.record.issue(30);
  ++x.version;
  x.pass(500ms);
  CHECK(x.machine.line(x.at.now)->serving == 11);
  x.run_for(10s);
  CHECK(x.machine.line(x.at.now)->at == 20'500ms);
}

TEST_CASE(
  "room_machine: a front that has just started puts off nobody whose turn has come") {
  auto x = lone_machine{{}};
  x.ask();
  const auto ticket = x.ask().ticket;
  x.machine = room_machine{x.machine.rule(), random_source{2}};
  x.answers.clear();
  x.pass(1100ms);
  CHECK(x.ask(ticket).outcome == room_outcome::admitted);
}

TEST_CASE("room_machine: an old record is enough for passes, until they end") {
  const auto rule = room_rule{.admit = {6, 1min}};
  auto first = lone_machine{rule};
  first.pass(1s);
  const auto old = first.record;
  const auto pass = first.ask().ticket;
  const auto ticket = first.ask().ticket;
  auto x = lone_machine{rule};
  x.is_down = true;
  x.at.wall += rule.stay / 2;
  const auto held = *x.machine.hold({pass}, x.at);
  x.perform(x.machine.recalled(old, {}, x.at));
  CHECK(x.answers.at(held).outcome == room_outcome::passed);
  CHECK(x.ask(ticket).outcome == room_outcome::unavailable);
  CHECK(x.ask().outcome == room_outcome::unavailable);
  x.pass(rule.stay * 3 / 4);
  CHECK(x.ask(pass).outcome == room_outcome::unavailable);
}

} // namespace
} // namespace troupe::router
