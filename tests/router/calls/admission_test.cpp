#include "router/calls/admission.hpp"

#include <chrono>
#include <deque>

#include <doctest/doctest.h>

namespace troupe::router {
namespace {

using namespace std::chrono_literals;

struct admission_fixture {
  /// Returns "waits", or the code of the refusal.
  std::string_view
  arrive(std::size_t method = 0, duration time = 1s, bool keyed = false) {
    auto x = invocation{};
    x.remaining = time;
    x.keyed = keyed;
    if (const auto why = core.arrive(method, x, now))
      return to_string(code_of(why));
    waiting.emplace_back(method, x);
    return "waits";
  }

  admission::place take() {
    const auto [method, x] = waiting.front();
    waiting.pop_front();
    return core.take(method, x, now);
  }

  void execute(duration takes, std::size_t method = 0) {
    REQUIRE(arrive(method) == "waits");
    const auto place = take();
    core.begins(method, now);
    now += takes;
    core.returned(method, now);
  }

  admission core{8, {"Slow", "Fast"}};
  time_point now{1h};
  std::deque<std::pair<std::size_t, invocation>> waiting;
};

} // namespace

TEST_CASE_FIXTURE(admission_fixture, "admission: waiting and running calls count") {
  core.limit_is(0, 2);
  CHECK(arrive() == "waits");
  auto running = take();
  CHECK(arrive() == "waits");
  CHECK(arrive() == "provider_limit");
  for (auto i = 0; i < 6; ++i)
    CHECK(arrive(1) == "waits");
  CHECK(arrive(1) == "busy");
  running = {};
  CHECK(arrive() == "waits");
}

TEST_CASE_FIXTURE(
  admission_fixture, "admission: a call with a key waits without a place") {
  core.limit_is(0, 1);
  CHECK(arrive() == "waits");
  const auto running = take();
  for (auto i = 0; i < 8; ++i)
    CHECK(arrive(0, 1s, true) == "waits");
  CHECK(arrive(0, 1s, true) == "provider_limit");
  auto place = take();
  CHECK(!place);
  CHECK(core.count(0, place) == ec::provider_limit);
}

TEST_CASE_FIXTURE(
  admission_fixture, "admission: a call that would end too late is refused") {
  execute(200ms);
  execute(200ms);
  for (auto i = 0; i < 4; ++i)
    CHECK(arrive() == "waits");
  CHECK(arrive() == "busy");
  CHECK(arrive(1) == "waits");
  CHECK(arrive(0, 2s) == "waits");
  CHECK(core.is_hopeless(0, 199ms));
  CHECK(!core.is_hopeless(0, 200ms));
}

TEST_CASE_FIXTURE(admission_fixture, "admission: an idle provider accepts every call") {
  execute(5s);
  execute(5s);
  now += 1h;
  CHECK(arrive() == "waits");
  const auto place = take();
  CHECK(!core.is_hopeless(0, 1s));
}

TEST_CASE_FIXTURE(admission_fixture, "admission: a single slow call refuses no others") {
  execute(1ms);
  execute(1ms);
  execute(5s);
  for (auto i = 0; i < 8; ++i)
    CHECK(arrive() == "waits");
}

} // namespace troupe::router
