// Tests how a link changes to another key.
#include "tests/cluster/link/link_fixture.hpp"

#include <vector>

#include <doctest/doctest.h>

namespace troupe::cluster {
namespace {

using enum link_news_kind;

TEST_CASE("link: it is renewed while a call is open, whose answer arrives afterwards") {
  const auto why = fail(ec::unauthorized, "the key was replaced");
  auto x = link_fixture{};
  (void)x.peer_dials(s1);
  (void)x.core.send(request(1), lane::control, x.now);
  CHECK(
    frames_of<goodbye>(x.core.renew(why, x.now))
    == std::vector(2, goodbye{.renewing = true}));
  CHECK(is_nothing(x.core.renew(why, x.now))); // It waits for the peer.
  CHECK(frames_of<payload>(x.core.send(request(2), lane::control, x.now)).empty());
  (void)x.hears(goodbye{});
  const auto out = x.hears_on_bulk(goodbye{});
  CHECK(out.news.empty()); // Nobody notices.
  CHECK(out.failures.empty());
  CHECK(out.closes.size() == 2);
  REQUIRE(out.dials.size() == 1);
  CHECK(frames_of<payload>(x.gets_through(out.dials[0])) == std::vector{request(2)});
  CHECK(x.hears(answer(1)).arrivals.size() == 1);
}

TEST_CASE("link: calls fail if there is no association after a renewal") {
  auto x = link_fixture{};
  (void)x.peer_dials(s1);
  (void)x.core.send(request(1), lane::control, x.now);
  (void)x.hears(goodbye{.renewing = true});
  CHECK(x.hears_on_bulk(goodbye{.renewing = true}).failures.empty());
  CHECK(failures(x.pass(2s)) == failure_list{{1, ec::link_lost}});
}

TEST_CASE("link: a peer agrees to a renewal, also if it waits for an answer") {
  for (const auto waits : {false, true}) {
    auto x = link_fixture{};
    (void)x.peer_dials(s1);
    (void)x.core.pin(x.now);
    if (waits)
      (void)x.core.send(request(1), lane::control, x.now);
    (void)x.hears(goodbye{.renewing = true});
    const auto out = x.hears_on_bulk(goodbye{.renewing = true});
    CHECK(frames_of<stay>(out).empty());
    CHECK(out.dials.size() == 1);
  }
}

TEST_CASE("link: a link with a replaced key ends after renewal_max in any case") {
  const auto why = fail(ec::unauthorized, "the key was replaced");
  auto x = link_fixture{};
  (void)x.peer_dials(s1);
  CHECK_FALSE(is_nothing(x.core.renew(why, x.now))); // The peer ignores the goodbye.
  (void)x.pass(1s);
  CHECK(is_nothing(x.core.renew(why, x.now)));
  x.now += 9s;
  CHECK(kinds(x.core.renew(why, x.now)) == news_list{lost});
}

} // namespace
} // namespace troupe::cluster
