#include "cluster/link/greeter.hpp"
#include "cluster/link/handshake.hpp"

#include <chrono>
#include <string>
#include <variant>

#include <doctest/doctest.h>

namespace troupe::cluster {

namespace {

// The words of the two releases.
const refuse from_7d9aa6a{
  ec::version_mismatch,
  "link versions 1 to 1 are spoken here, 2 to 2 there; upgrade the older end"};
const refuse from_0c2b9207{
  ec::version_mismatch,
  "this node supports link versions 1 to 1, the other end 2 to 2; upgrade the older one"};

/// A greeter that meets the node n2, which has link version 1.
struct first_version_fixture {
  static constexpr auto theirs = connection_id{1};
  static constexpr auto ours = connection_id{2};
  static constexpr auto next = connection_id{3};

  static peer_identity node(std::uint64_t id) {
    return {
      node_id{uuid{0, id}}, node_name{"n" + std::to_string(id)}, incarnation{1},
      link_role::node};
  }

  greeter::output hello_on(connection_id connection, const actors::peer_proof& who = {}) {
    static_cast<void>(subject.accepted(connection, {}));
    return subject.arrived(connection, greeting, who);
  }

  /// Returns the dial that the peer's hello causes.
  greeting_dial probe() {
    const auto out = hello_on(theirs);
    CHECK(out.offers.empty());
    CHECK(out.frames.empty());
    REQUIRE(out.dials.size() == 1);
    CHECK(out.dials[0].where == "n2:7400");
    return out.dials[0];
  }

  hello dial(connection_id connection, const greeting_dial& x) {
    const auto out = subject.dialled(connection, x, {});
    REQUIRE(out.frames.size() == 1);
    return std::get<hello>(out.frames[0].frame);
  }

  greeter subject{{}, {"mall", {}, node(1), "n1:7400"}};
  hello greeting{
    "mall", {}, node(2), "n2:7400", 1, 1, association_id{9}, actors::lane::control, 77};
  greeting_dial seed{association_id{5}, actors::lane::control, std::nullopt, "n2:7400"};
};

TEST_CASE_FIXTURE(first_version_fixture, "first version: a dial to 7d9aa6a fails") {
  CHECK(dial(ours, seed).version_min == 2);
  const auto out = subject.arrived(ours, from_7d9aa6a);
  CHECK(out.dials.empty());
  REQUIRE(out.failures.size() == 1);
  CHECK(out.failures[0].why == ec::version_mismatch);
  CHECK(sentence_of(out.failures[0].why).find("stop all its nodes") != std::string::npos);
}

TEST_CASE_FIXTURE(
  first_version_fixture, "first version: 0c2b9207 is dialled again, once") {
  static_cast<void>(dial(ours, seed));
  const auto out = subject.arrived(ours, from_0c2b9207);
  CHECK(out.failures.empty());
  CHECK(out.refusals.empty());
  REQUIRE(out.dials.size() == 1);
  CHECK(out.dials[0].where == "n2:7400");
  CHECK(dial(next, out.dials[0]).version_min == 1);
  SUBCASE("and accepts") {
    const auto answer = welcome{{}, node(2), "n2:7400", 1, 55};
    CHECK(subject.arrived(next, answer).offers.size() == 1);
  }
  SUBCASE("and refuses again") {
    const auto again = subject.arrived(next, from_0c2b9207);
    CHECK(again.dials.empty());
    CHECK(again.failures.size() == 1);
  }
}

TEST_CASE_FIXTURE(
  first_version_fixture, "first version: 7d9aa6a is refused until it starts again") {
  CHECK(dial(ours, probe()).version_min == 2);
  for (const auto& out : {subject.arrived(ours, from_7d9aa6a), hello_on(next)}) {
    CHECK(out.offers.empty());
    CHECK(out.dials.empty());
    CHECK(out.failures.empty());
    REQUIRE(out.frames.size() == 1);
    CHECK(std::get<refuse>(out.frames[0].frame).why == sentence_of(node_of_7d9aa6a()));
  }
  greeting.from.incarnation = incarnation{2};
  CHECK(probe().probes == greeting.from);
}

TEST_CASE_FIXTURE(first_version_fixture, "first version: every other node is admitted") {
  const auto asked = probe();
  auto out = greeter::output{};
  SUBCASE("0c2b9207") {
    static_cast<void>(dial(ours, asked));
    out = subject.arrived(ours, from_0c2b9207);
  }
  SUBCASE("it cannot be reached") { out = subject.not_reached(asked); }
  SUBCASE("the probe breaks") {
    static_cast<void>(dial(ours, asked));
    out = subject.broke(ours, fail(ec::link_lost, "reset"));
  }
  CHECK(out.failures.empty());
  REQUIRE(out.offers.size() == 1);
  CHECK(out.offers[0].connection == theirs);
  CHECK(hello_on(next).offers.size() == 1);
}

TEST_CASE_FIXTURE(first_version_fixture, "first version: a silent probe ends in time") {
  static_cast<void>(dial(ours, probe()));
  CHECK(subject.tick(time_point{} + std::chrono::hours{1}).closes.size() == 2);
  CHECK(hello_on(next).offers.size() == 1);
}

TEST_CASE_FIXTURE(
  first_version_fixture, "first version: keys and clients need no probe") {
  CHECK(hello_on(theirs, {actors::key_role::node}).offers.size() == 1);
  greeting.from.role = link_role::client;
  CHECK(hello_on(next).offers.size() == 1);
}

TEST_CASE("first version: the requests of a shell of 7d9aa6a name the remedy") {
  const auto unknown = fail(ec::not_remotable, "no such type");
  CHECK(
    explain_unknown_type("troupe.apps.v1.StatusQuery", unknown) == ec::version_mismatch);
  CHECK(explain_unknown_type("troupe.later", unknown) == ec::not_remotable);
}

} // namespace

} // namespace troupe::cluster
