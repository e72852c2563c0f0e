#include "router/sql/keeper/tasks.hpp"

#include <chrono>
#include <memory>
#include <string>

#include <doctest/doctest.h>

namespace troupe::router::test {

using namespace troupe::sql;

TEST_CASE("sql tasks: a task goes on when it is woken, or at its deadline") {
  const auto start = time_point{};
  const auto later = start + std::chrono::seconds{1};
  auto tasks = sql::tasks{};
  auto trace = std::string{};
  tasks.add([&] {
    trace += "a";
    tasks.add([&, parent = tasks.current()] {
      trace += "b";
      tasks.wait(later);
      tasks.wake(parent);
    });
    tasks.wait(time_point::max());
    trace += "c";
  });
  CHECK(tasks.run(start) == later);
  CHECK(trace == "ab");
  CHECK(tasks.run(later) == time_point::max());
  CHECK(trace == "abc");
  CHECK(tasks.count() == 0);
}

TEST_CASE("sql tasks: stacks are unwound, the newest first") {
  auto tasks = sql::tasks{};
  auto trace = std::string{};
  for (const auto name : {'a', 'b'})
    tasks.add([&, name] {
      const auto guard = std::shared_ptr<void>{&trace, [&](void*) { trace += name; }};
      tasks.wait(time_point::max());
      trace += "!";
    });
  tasks.run({});
  tasks.clear();
  CHECK(trace == "ba");
}

} // namespace troupe::router::test
