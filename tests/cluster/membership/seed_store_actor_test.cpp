#include "actors/sim/disk.hpp"
#include "cluster/membership/seed_store_actor.hpp"
#include "tests/support/test_context.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::cluster {

namespace {

using namespace std::chrono_literals;

membership_actor::behavior_type make_silent_membership(membership_actor::pointer) {
  return {
    [](const peer_identity&, const membership_message&) {},
    [](const link_news&) {},
    [](const subscribe_members&) {},
    [](atom::members) { return std::vector<member>{}; },
    [](atom::depart) { return caf::ok_atom_v; },
    [](caf::tick_atom, std::uint64_t) {},
  };
}

struct seed_store_fixture {
  troupe::test::deterministic_system system;
  troupe::test::test_context context{system};
  sim::memory_disk files;
  seed_store_actor keeper = system.spawn(
    make_seed_store, &context, &files, node_id{uuid{0, 1}},
    system.spawn(make_silent_membership));

  void tell(std::uint64_t id, const std::string& address, member_state state) {
    auto about = member{};
    about.node.id = node_id{uuid{0, id}};
    about.endpoints.link = address;
    about.state = state;
    caf::anon_send(keeper, member_news{member_event::joined, about, {}});
    system.advance(5s);
  }
};

} // namespace

TEST_CASE_FIXTURE(
  seed_store_fixture, "seed_keeper: the other present members are found after a start") {
  CHECK(read_seeds(files).empty());
  tell(1, "self:1", member_state::alive);
  tell(2, "b:1", member_state::alive);
  tell(3, "c:1", member_state::suspect);
  CHECK(read_seeds(files) == std::vector<std::string>{"b:1", "c:1"});
  tell(2, "b:1", member_state::dead);
  CHECK(read_seeds(files) == std::vector<std::string>{"c:1"});
}

TEST_CASE_FIXTURE(
  seed_store_fixture, "seed_keeper: a node that sees nobody keeps the old addresses") {
  tell(2, "b:1", member_state::alive);
  tell(2, "b:1", member_state::left);
  CHECK(read_seeds(files) == std::vector<std::string>{"b:1"});
}

} // namespace troupe::cluster
