#include "apps/inject/fault_table.hpp"
#include "apps/inject/injected_disk.hpp"
#include "apps/inject/injector_actor.hpp"

#include <chrono>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::apps {
namespace {

using namespace std::chrono_literals;

constexpr auto start = time_point{};

node_name name(const char* text) { return node_name{text}; }

injected_fault partition(std::vector<node_name> peers, duration length = 0s) {
  auto result = injected_fault{};
  result.kind = fault_kind::partition;
  result.peers = std::move(peers);
  result.length = length;
  return result;
}

injected_fault delay(duration by, duration jitter) {
  auto result = injected_fault{};
  result.kind = fault_kind::delay;
  result.delay = by;
  result.jitter = jitter;
  return result;
}

byte_buffer bytes(const char* text) {
  const auto view = as_bytes(text);
  return {view.begin(), view.end()};
}

TEST_CASE("fault_table: a partition cuts both directions with its peers alone") {
  auto table = fault_table{10min};
  REQUIRE(table.add(partition({name("n2")}), start));
  const auto cut = link_conditions{.cut_out = true, .cut_in = true};
  CHECK(table.over(name("n2")) == cut);
  CHECK(table.over(name("n3")).calm());
}

TEST_CASE("fault_table: a fault without peers is of all links") {
  auto table = fault_table{10min};
  auto fault = injected_fault{};
  fault.kind = fault_kind::one_way;
  REQUIRE(table.add(fault, start));
  CHECK(table.over(name("n9")) == link_conditions{.cut_out = true});
}

TEST_CASE("fault_table: of several the largest counts") {
  auto table = fault_table{10min};
  REQUIRE(table.add(delay(50ms, 1ms), start));
  REQUIRE(table.add(delay(20ms, 9ms), start));
  CHECK(table.over(name("n2")) == link_conditions{.delay = 50ms, .jitter = 9ms});
}

TEST_CASE("fault_table: a fault ends when its time is over, and no later") {
  auto table = fault_table{10min};
  REQUIRE(table.add(partition({}, 5s), start));
  CHECK(table.next_end() == start + 5s);
  CHECK(table.tick(start + 5s - 1ns).empty());
  CHECK_FALSE(table.over(name("n2")).calm());
  CHECK(table.tick(start + 5s).size() == 1);
  CHECK(table.over(name("n2")).calm());
  CHECK(table.empty());
}

TEST_CASE("fault_table: a fault that nobody ends lasts as long as is allowed") {
  auto table = fault_table{10min};
  REQUIRE(table.add(partition({}), start));
  CHECK(table.standing(start + 1min).front().remaining == 9min);
  CHECK(table.tick(start + 10min).size() == 1);
}

TEST_CASE("fault_table: healing ends all, and numbers are not used again") {
  auto table = fault_table{10min};
  CHECK(table.add(partition({}), start) == injection_id{1});
  CHECK(table.heal(start).size() == 1);
  CHECK(table.empty());
  CHECK(table.add(partition({}), start) == injection_id{2});
}

TEST_CASE("fault_table: a disk is slow, stalled or full, or all of that") {
  auto table = fault_table{10min};
  CHECK(table.disk() == disk_conditions{});
  auto fault = injected_fault{};
  fault.kind = fault_kind::slow_disk;
  fault.stall = 2s;
  REQUIRE(table.add(fault, start));
  CHECK(table.disk() == disk_conditions{.each_sync = 2s});
  fault.stall = 0s;
  fault.kind = fault_kind::stall_disk;
  REQUIRE(table.add(fault, start));
  CHECK(table.disk() == disk_conditions{.stalled = true, .each_sync = 2s});
  fault.kind = fault_kind::full_disk;
  REQUIRE(table.add(fault, start));
  CHECK(table.disk() == disk_conditions{true, true, 2s});
  CHECK(table.over(name("n2")).calm());
}

TEST_CASE("injected_fault: what is out of range is refused with the range") {
  struct row {
    injected_fault fault;
    std::string sentence;
  };
  auto loss = injected_fault{};
  loss.kind = fault_kind::loss;
  loss.ratio = 1.5;
  auto kill = injected_fault{};
  kill.kind = fault_kind::kill;
  auto pause = injected_fault{};
  pause.kind = fault_kind::pause;
  const auto rows = std::vector<row>{
    {kill, "a live node cannot be ordered to have the fault kill"},
    {loss, "loss is given 1.5; it takes a probability above 0 and at most 1, as 0.01"},
    {pause, "a pause needs a length: nothing can end it early; add --for 5s"},
    {delay(0s, 0s), "delay needs a time, as 50ms"},
    {delay(2min, 0s), "delay is 2 min; allowed is 0 s to 1 min"},
    {partition({}, 11min),
     "--for is 11 min; allowed is 1 ms to 10 min (node.inject_max of the node bounds "
     "every fault)"}};
  for (const auto& x : rows) {
    auto table = fault_table{10min};
    const auto refusal = table.add(x.fault, start);
    REQUIRE_FALSE(refusal);
    CHECK(refusal.error() == ec::invalid_argument);
    CHECK(sentence_of(refusal.error()) == x.sentence);
    CHECK(table.empty());
  }
}

TEST_CASE("fault_table: loss and reset have probabilities of their own") {
  auto table = fault_table{10min};
  auto fault = injected_fault{};
  fault.kind = fault_kind::loss;
  fault.ratio = 0.2;
  REQUIRE(table.add(fault, start));
  fault.kind = fault_kind::reset;
  fault.ratio = 0.1;
  REQUIRE(table.add(fault, start));
  CHECK(table.over(name("n2")) == link_conditions{.reset_ratio = 0.1, .loss_ratio = 0.2});
}

TEST_CASE("stall_gate: a full disk refuses changes, and no sync waits") {
  auto gate = stall_gate{};
  CHECK_FALSE(gate.check_room());
  gate.set({.full = true});
  CHECK(gate.check_room() == ec::system);
  gate.pass();
  gate.set({});
  CHECK_FALSE(gate.check_room());
}

TEST_CASE("held_bytes: later bytes do not overtake, whatever their delay") {
  auto held = held_bytes{};
  held.push(bytes("slow"), start + 2s);
  held.push(bytes("fast"), start + 1s);
  CHECK(held.size() == 8);
  CHECK_FALSE(held.pop(start + 1s));
  CHECK(held.due() == start + 2s);
  CHECK(held.pop(start + 2s) == bytes("slow"));
  CHECK(held.pop(start + 2s) == bytes("fast"));
  CHECK(held.empty());
}

} // namespace
} // namespace troupe::apps
