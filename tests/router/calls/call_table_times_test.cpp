#include "tests/router/calls/call_table_cast.hpp"

namespace troupe::router::call_test {

TEST_CASE("call_table: a call without any time left is not sent") {
  const auto providers = cast{1};
  auto reader = subject{call_config{}, providers.all()};
  auto request = request_of(true);
  request.time_left = {};
  const auto out = reader.call(request);
  CHECK(out.sends.empty());
  REQUIRE(out.endings.size() == 1);
  CHECK(out.endings[0].result.error() == ec::deadline_exceeded);
}

// A call in JSON has spent its time on waiting for the description of such a service.
TEST_CASE(
  "call_table: a service without providers is unreachable, also with no time left") {
  auto reader = subject{call_config{}, cast{0}.all()};
  auto request = request_of(false);
  request.deadline = duration::zero();
  CHECK(reader.call(request).endings.empty());
  const auto out = reader.tick(calls_start);
  REQUIRE(out.endings.size() == 1);
  CHECK(out.endings[0].result.error() == ec::unreachable);
}

TEST_CASE("call_table: calls of a method that is rightly slow eject no provider") {
  const auto providers = cast{3};
  providers.group->members_are({providers.loads.begin(), providers.loads.end()});
  auto reader = subject{call_config{}, providers.all()};
  auto now = calls_start;
  const auto call = [&](const std::string& method, duration takes, int count) {
    for (auto i = 0; i < count; ++i) {
      const auto out = reader.call({.method = method, .content = {}}, now);
      now += takes;
      reader.answered(result_for(out.sends.at(0), outcome::answered), now);
    }
  };
  call("Fast", 1ms, 180);
  reader.routes_are(providers.table({providers.provider(0)}), now);
  call("Slow", 100ms, 30);
  CHECK(!providers.group->any_ejected());
  call("Fast", 30ms, 40);
  CHECK(providers.loads[0]->ejected() == ejection_reason::slow);
}

} // namespace troupe::router::call_test
