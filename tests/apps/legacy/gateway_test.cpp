/// The gateway, with an actor for external calls that is played by hand.
#include "apps/legacy/gateway_actor.hpp"
#include "tests/support/test_context.hpp"

#include <chrono>
#include <string>
#include <vector>

#include <caf/actor_cast.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <doctest/doctest.h>

namespace troupe::router {

TEST_CASE(
  "legacy: the gateway passes on attachments and a deadline, and waits that long") {
  using namespace std::chrono_literals;
  auto system = test::deterministic_system{};
  const auto context = test::test_context{system};
  auto seen = std::vector<external_call>{};
  auto promise = caf::response_promise{};
  const auto calls = caf::actor_cast<external_calls_actor>(
    system.spawn([&](caf::event_based_actor* self) -> caf::behavior {
      return {
        [&](const external_request& x) { seen.push_back(x.what); },
        [&, self](const external_call& x) {
          seen.push_back(x);
          promise = self->make_response_promise();
        },
        [&](const external_answer& x) { promise.deliver(x); }};
    }));
  auto locator = troupe::parts::locator{};
  locator.put(calls);
  const auto gateway
    = system.spawn(make_gateway, &context, &locator, service_router_actor{});
  const auto call = gateway_call{
    "shop.Cart", {.method = "Add", .deadline = 5min, .attachments = {{"lane", "gray"}}}};

  call_through(calls, call, [](const expected<call_answer>&) {});
  auto request = system.self()->request(gateway, caf::infinite, call);
  system.advance(4min);
  REQUIRE(seen.size() == 2);
  for (const auto& x : seen) {
    CHECK(x.request.deadline == call.what.deadline);
    CHECK(x.request.attachments == call.what.attachments);
  }
  auto answer = external_answer{};
  answer.content = "added";
  caf::anon_send(caf::actor_cast<caf::actor>(calls), answer);
  system.settle();
  request.receive(
    [](const call_answer& x) { CHECK(x.content == "added"); },
    [](const error& why) { FAIL_CHECK(render(why)); });
}

} // namespace troupe::router
