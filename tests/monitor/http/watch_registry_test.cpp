#include "monitor/http/watch_registry.hpp"

#include <chrono>
#include <string>

#include <doctest/doctest.h>

namespace troupe::monitor {

namespace {

using namespace std::chrono_literals;
using listeners = std::vector<watch_registry::listener>;

const auto members = watch{{}, "members"};
const auto status = watch{{}, "status"};

struct watch_fixture {
  /// All events of a result, in their order: who gets them, and their texts.
  std::vector<std::pair<listeners, std::string>>
  answer(const watch& what, const api_answer& x) {
    auto result = std::vector<std::pair<listeners, std::string>>{};
    for (auto& event : book.answered(what, x))
      result.emplace_back(event.to, event.text);
    return result;
  }

  time_point now{};
  watch_registry book{1s, 2};
};

} // namespace

TEST_CASE_FIXTURE(watch_fixture, "watch_book: a snapshot comes first, and then changes") {
  REQUIRE(book.add(1, {members}));
  CHECK(book.due(now) == std::vector{members});
  CHECK(
    answer(members, {200, R"([{"a":1},{"a":2}])"}).at(0)
    == std::pair{
      listeners{1}, std::string{"event: snapshot\ndata: "
                                "{\"seq\":1,\"watch\":\"members\",\"value\":"
                                "[{\"a\":1},{\"a\":2}]}\n\n"}});
  CHECK(answer(members, {200, R"([{"a":1},{"a":2}])"}).empty());
  CHECK(
    answer(members, {200, R"([{"a":1},{"a":3}])"}).at(0).second
    == "event: change\ndata: {\"seq\":2,\"watch\":\"members\",\"count\":2,"
       "\"rows\":{\"1\":{\"a\":3}}}\n\n");
}

TEST_CASE_FIXTURE(
  watch_fixture, "watch_book: a command runs once per interval for all its listeners") {
  REQUIRE(book.add(1, {members}));
  REQUIRE(book.add(2, {members, status}));
  CHECK(book.due(now).size() == 2);
  CHECK(book.due(now + 5s).empty()); // Both are still running.
  CHECK(book.next_due() == time_point::max());
  CHECK(answer(members, {200, "1"}).at(0).first == listeners{1, 2});
  CHECK(book.next_due() == now + 1s);
  CHECK(book.due(now + 999ms).empty());
  CHECK(book.due(now + 1s) == std::vector{members});
  book.remove(1);
  book.remove(2);
  CHECK(answer(members, {200, "2"}).empty());
  CHECK(book.due(now + 9s).empty());
}

TEST_CASE_FIXTURE(watch_fixture, "watch_book: who comes later gets the known value") {
  REQUIRE(book.add(1, {members}));
  CHECK(answer(members, {200, "1"}).size() == 1);
  REQUIRE(book.add(2, {members}));
  CHECK(
    book.catch_up(2)
    == "event: snapshot\ndata: {\"seq\":1,\"watch\":\"members\",\"value\":1}\n\n");
  CHECK(book.catch_up(2).empty());
  CHECK(answer(members, {200, "2"}).at(0).first == listeners{1, 2});
}

TEST_CASE_FIXTURE(
  watch_fixture, "watch_book: who misses a change gets a snapshot instead") {
  REQUIRE(book.add(1, {members}));
  REQUIRE(book.add(2, {members}));
  CHECK(answer(members, {200, "1"}).size() == 1);
  CHECK(answer(members, {200, "2"}).size() == 1);
  book.missed(1, members);
  const auto events = answer(members, {200, "3"});
  REQUIRE(events.size() == 2);
  CHECK(events[0].first == listeners{1});
  CHECK(events[0].second.starts_with("event: snapshot"));
  CHECK(events[1].first == listeners{2});
  CHECK(events[1].second.starts_with("event: change"));
}

TEST_CASE_FIXTURE(
  watch_fixture, "watch_book: a failure is told once, and a snapshot ends it") {
  REQUIRE(book.add(1, {members}));
  CHECK(answer(members, {200, "1"}).size() == 1);
  const auto failure = api_answer{503, R"({"code":"busy","message":""})"};
  CHECK(
    answer(members, failure).at(0).second
    == "event: failure\ndata: {\"watch\":\"members\",\"error\":"
       "{\"code\":\"busy\",\"message\":\"\"}}\n\n");
  CHECK(answer(members, failure).empty());
  CHECK(answer(members, {200, "1"}).at(0).second.starts_with("event: snapshot"));
}

TEST_CASE_FIXTURE(watch_fixture, "watch_book: the number of watches is limited") {
  REQUIRE(book.add(1, {members, status}));
  CHECK_FALSE(book.add(2, {members, {{}, "stats"}}));
  CHECK(answer(members, {200, "1"}).at(0).first == listeners{1});
  CHECK(book.add(2, {members}));
}

} // namespace troupe::monitor
