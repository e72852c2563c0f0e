/// Tests which links stay open.
#include "tests/cluster/link/links_fixture.hpp"

namespace troupe::cluster::links_test {

TEST_CASE_FIXTURE(fixture, "links_actor: an unused link closes, a pinned one stays") {
  meet();
  caf::anon_send(a.links, pin_link{b.id, true});
  system.advance(2min);
  CHECK(a.news.empty());
  caf::anon_send(a.links, pin_link{b.id, false});
  system.advance(2min);
  CHECK(links_of_a() == 0);
}

TEST_CASE_FIXTURE(
  fixture, "links_actor: a member's process is known after its link has ended") {
  meet();
  caf::anon_send(a.links, peer_moved{b.id, b.address});
  kill(b);
  system.advance(2min);
  REQUIRE(links_of_a() == 0);
  const auto start_b = [&](std::uint64_t number) {
    const auto who
      = peer_identity{b.id, node_name{"n2"}, incarnation{number}, link_role::node};
    b.links = system.spawn(
      make_links, &b.environment, link_config{},
      local_identity{"mall", {}, who, b.address, 7}, random_source{7});
    REQUIRE(ask<std::string>(b.links, listen_at{b.address}));
    return ask_for<peer_identity>(1min, b.links, contact{a.address});
  };
  SUBCASE("another one with its incarnation is refused") {
    const auto met = start_b(1);
    REQUIRE_FALSE(met);
    CHECK(met.error() == ec::stale_incarnation);
  }
  SUBCASE("the next incarnation is accepted") { CHECK(start_b(2)); }
  SUBCASE("until the member is reclaimed") {
    caf::anon_send(a.links, peer_forgotten{b.id});
    CHECK(start_b(1));
  }
}

TEST_CASE_FIXTURE(fixture, "links_actor: a pin ends with its owner, however often sent") {
  meet();
  auto one = system.spawn(make_pinner, a.links, b.id);
  auto other = system.spawn(make_pinner, a.links, b.id);
  for (auto i = 0; i < 3; ++i)
    caf::anon_send(one, true);
  caf::anon_send(other, true);
  system.settle();
  end(one);
  system.advance(2min);
  CHECK(links_of_a() == 1); // The pin of the other actor remains.
  SUBCASE("it ends") { end(other); }
  SUBCASE("it takes it back") { caf::anon_send(other, false); }
  system.advance(2min);
  CHECK(links_of_a() == 0);
}

TEST_CASE_FIXTURE(fixture, "links_actor: pins end when a peer is reclaimed") {
  meet();
  auto owner = system.spawn(make_pinner, a.links, b.id);
  caf::anon_send(owner, true);
  caf::anon_send(a.links, pin_link{b.id, true});
  caf::anon_send(a.links, peer_moved{b.id, b.address});
  system.advance(2min);
  CHECK(links_of_a() == 1);
  caf::anon_send(a.links, peer_forgotten{b.id});
  system.advance(2min);
  CHECK(links_of_a() == 0);
  CHECK_FALSE(ask_for<word>(20s, reference(), word{"a"})); // Its address is unknown, too.
}

TEST_CASE_FIXTURE(
  fixture, "links_actor: a pinned link is created again after a failure") {
  meet();
  caf::anon_send(a.links, pin_link{b.id, true});
  caf::anon_send(a.links, peer_moved{b.id, b.address});
  system.settle();
  caf::anon_send(system.spawn(make_link_killer, a.links), refer{b.id, "echo"});
  system.advance(10s);
  CHECK(links_of_a() == 1);
  REQUIRE_FALSE(a.news.empty());
  CHECK(a.news.back().kind == link::news_kind::up);
}

} // namespace troupe::cluster::links_test
