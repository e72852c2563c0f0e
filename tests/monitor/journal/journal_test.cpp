#include "actors/base/iso_time.hpp"
#include "monitor/journal/event.hpp"
#include "monitor/journal/journal_wire.hpp"
#include "monitor/journal/queue.hpp"

#include <chrono>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::monitor {

namespace {

using namespace std::chrono_literals;

journal_event death(int node) {
  const auto name = "n" + std::to_string(node);
  return {
    .kind = event_kind::dead,
    .node = name,
    .subject = name,
    .text = name + " is dead",
    .id = name + " dead"};
}

std::vector<journal_event> deaths(int count) {
  auto result = std::vector<journal_event>{};
  for (auto i = 1; i <= count; ++i)
    result.push_back(death(i));
  return result;
}

journal_queue queue_of(const std::vector<journal_event>& events) {
  auto result = journal_queue{};
  for (const auto& x : events)
    result.add(x);
  return result;
}

} // namespace

TEST_CASE("journal_queue: a few events are stored as they are, in their order") {
  const auto events = deaths(10);
  CHECK(queue_of(events).batch() == events);
}

TEST_CASE("journal_queue: one event tells that 100 nodes have died at once") {
  auto queue = queue_of(deaths(100));
  queue.add({.kind = event_kind::master, .subject = "shard 1", .text = "n1", .id = "m"});
  const auto& stored = queue.batch();
  REQUIRE(stored.size() == 2);
  CHECK(stored[0].subject == "100 nodes");
  CHECK(stored[0].text.starts_with(
    "n1 is dead; n2 is dead; n3 is dead; and 97 more: n4 n5 "));
  CHECK(stored[0].text.ends_with(" n100"));
  CHECK(stored[1].id == "m");
}

TEST_CASE("journal_queue: events beyond its limit are counted") {
  const auto limit = static_cast<int>(journal_queue::waiting_max);
  CHECK(queue_of(deaths(limit + 5)).batch()[0].subject == "1005 nodes");

  auto queue = queue_of(deaths(limit));
  auto other = death(0);
  other.kind = event_kind::left;
  queue.add(other);
  queue.add(other);
  CHECK(queue.batch().back().subject == "2 nodes");
  CHECK(queue.batch().back().text.ends_with("; and 1 more"));
}

TEST_CASE("journal_queue: repeats a batch until it is stored") {
  auto queue = queue_of({death(1)});
  const auto first = queue.batch();
  queue.add(death(2));
  CHECK(queue.batch() == first);
  queue.stored();
  CHECK(queue.batch() == std::vector{death(2)});
  queue.stored();
  CHECK(queue.empty());
}

TEST_CASE("journal_page: an event that several nodes report is stored once") {
  const auto previous = journal_page{3, {death(1)}};
  const auto current = journal_page{4, {death(2)}};
  CHECK(with_events(previous, current, {death(1), death(2)}).empty());
  CHECK(
    with_events(previous, current, {death(1), death(3), death(3)})
    == std::vector{journal_page{4, {death(2), death(3)}}});
}

TEST_CASE("journal_page: a full page is followed by another one") {
  const auto pages = with_events({}, {7, deaths(99)}, {death(100), death(101)});
  REQUIRE(pages.size() == 2);
  CHECK(pages[0] == journal_page{7, deaths(100)});
  CHECK(pages[1] == journal_page{8, {death(101)}});
}

TEST_CASE("journal_wire: reads what it has written") {
  auto event = death(1);
  event.time = wall_point{1'766'440'466'120ms};
  event.author = "ann@desk";
  const auto page = journal_page{7, {event}};
  const auto read = decode_journal_page(encode(page));
  REQUIRE(read);
  CHECK(*read == page);
  CHECK(decode_journal_page("\xff") == ec::corrupt);
}

TEST_CASE("journal_event: its time is readable") {
  CHECK(iso_time(wall_point{1'766'440'466'120ms}) == "2025-12-22T21:54:26.120Z");
}

} // namespace troupe::monitor
