#include "actors/engine/ask_each.hpp"
#include "actors/engine/directory.hpp"
#include "tests/support/deterministic_system.hpp"

#include <chrono>
#include <optional>
#include <vector>

#include <caf/event_based_actor.hpp>
#include <doctest/doctest.h>

namespace troupe::actors {
namespace {

using namespace std::chrono_literals;

/// Answers a number above 0, fails for 0, and is silent otherwise.
caf::behavior make_answerer(caf::event_based_actor* self) {
  return {[self](int x) -> caf::result<caf::ok_atom> {
    if (x < 0)
      return self->make_response_promise<caf::ok_atom>();
    if (x == 0)
      return fail(ec::busy, "no");
    return caf::ok_atom_v;
  }};
}

struct ask_each_fixture {
  /// Asks `count` actors; the result is none before all have answered.
  void ask(std::size_t count, int question) {
    auto actors = std::vector<caf::actor>{};
    for (std::size_t i = 0; i < count; ++i)
      actors.push_back(system.spawn(make_answerer));
    system.spawn([=, this](caf::event_based_actor* self) {
      ask_each(
        self, actors, 1s, [this](const error& why) { result = why; }, question);
    });
    system.settle();
  }

  test::deterministic_system system;
  std::optional<error> result;
};

} // namespace

TEST_CASE_FIXTURE(ask_each_fixture, "ask_each: ends when all have answered") {
  ask(3, 1);
  REQUIRE(result);
  CHECK_FALSE(*result);
}

TEST_CASE_FIXTURE(ask_each_fixture, "ask_each: without anybody to ask it ends at once") {
  ask(0, 1);
  REQUIRE(result);
  CHECK_FALSE(*result);
}

TEST_CASE_FIXTURE(ask_each_fixture, "ask_each: tells of a failure, and of a silence") {
  ask(3, 0);
  REQUIRE(result);
  CHECK(*result == ec::busy);
  result.reset();
  ask(2, -1);
  CHECK_FALSE(result);
  system.advance(1s);
  REQUIRE(result);
  CHECK(*result == ec::deadline_exceeded);
}

TEST_CASE_FIXTURE(ask_each_fixture, "directory: finds all whose names begin alike") {
  auto names = directory{};
  for (const auto* name : {"a", "b/1", "b/2", "c"})
    names.put(name, caf::actor_cast<caf::strong_actor_ptr>(system.spawn(make_answerer)));
  CHECK(names.find_all("b/") == std::vector{names.find("b/1"), names.find("b/2")});
  CHECK(names.find_all("d").empty());
}

} // namespace troupe::actors
