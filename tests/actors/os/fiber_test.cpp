#include "actors/os/fiber.hpp"

#include <memory>
#include <optional>
#include <stdexcept>
#include <string>

#include <doctest/doctest.h>

namespace troupe::actors {

namespace {

constexpr auto fiber_stack_bytes = std::size_t{256} << 10;

} // namespace

TEST_CASE("fiber: the body and its caller take turns, also across exceptions") {
  auto order = std::string{};
  auto x = std::optional<fiber>{};
  x.emplace(fiber_stack_bytes, [&] {
    for (const auto* step : {"b", "d"})
      try {
        order += step;
        x->suspend();
        throw std::runtime_error{"caught on this stack"};
      } catch (const std::runtime_error&) {
        order += "!";
      }
  });
  for (const auto* step : {"a", "c", "e"}) {
    CHECK_FALSE(x->has_ended());
    order += step;
    x->resume();
  }
  CHECK(x->has_ended());
  CHECK(order == "abc!de!");
}

TEST_CASE("fiber: its end destroys the variables of a suspended body") {
  const auto shared = std::make_shared<int>(0);
  auto x = std::optional<fiber>{};
  x.emplace(fiber_stack_bytes, [&] {
    const auto copy = std::make_unique<std::shared_ptr<int>>(shared);
    x->suspend();
    ++*shared;
  });
  x->resume();
  CHECK(shared.use_count() == 2);
  x.reset();
  CHECK(shared.use_count() == 1);
  CHECK(*shared == 0);
}

TEST_CASE("fiber: a body that was never resumed does not run") {
  auto has_run = false;
  {
    const auto x = fiber{fiber_stack_bytes, [&] { has_run = true; }};
  }
  CHECK_FALSE(has_run);
}

} // namespace troupe::actors
