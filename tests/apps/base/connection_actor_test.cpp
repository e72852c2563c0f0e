#include "apps/base/connection_actor.hpp"
#include "tests/support/test_context.hpp"

#include <chrono>

#include <caf/event_based_actor.hpp>
#include <doctest/doctest.h>

namespace troupe::apps {

namespace {

using namespace std::chrono_literals;

/// Returns the result of a connection to a node that drops its first `race_count` links half made.
error connect_through_races(int race_count) {
  auto system = troupe::test::deterministic_system{};
  auto context = troupe::test::test_context{system};
  const auto links = system.spawn([&race_count](caf::event_based_actor* self) {
    return caf::behavior{
      [](const cluster::subscribe_links&) {}, [](const cluster::pin_link&) {},
      [self](const cluster::refer&) {
        return caf::actor_cast<caf::strong_actor_ptr>(self);
      },
      [](const parts::admin_request&) { return fail(ec::not_found, "no such method"); },
      [&race_count](const cluster::contact&) -> caf::result<cluster::peer_identity> {
        if (race_count-- > 0)
          return fail(ec::already_exists, "the association of this lane has ended");
        return cluster::peer_identity{};
      }};
  });
  const auto client = system.spawn(
    make_connection, &context, caf::actor_cast<cluster::links_actor>(links), false,
    [](const connected_node&) {});
  auto answer = system.self()->request(client, caf::infinite, connect_to{"a:1", 1s});
  system.settle();
  auto result = error{};
  answer.receive([](const connected_node&) {}, [&](const error& why) { result = why; });
  return result;
}

} // namespace

TEST_CASE("connection_actor: a link that is dropped half made is tried again") {
  CHECK_FALSE(connect_through_races(2));
  CHECK(connect_through_races(3) == ec::link_lost); // Callers may try again, too.
}

} // namespace troupe::apps
