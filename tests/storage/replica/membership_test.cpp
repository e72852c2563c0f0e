#include "storage/replica/membership.hpp"
#include "tests/storage/replica/replica_fixture.hpp"

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::storage;
using namespace troupe::storage::test;
using namespace std::chrono_literals;

namespace {

member voter(std::uint64_t i) {
  return {replica_id{i}, node_id{uuid{0, i}}, member_role::voter};
}

member learner(std::uint64_t i) {
  return {replica_id{i}, node_id{uuid{0, i}}, member_role::learner};
}

/// Returns the members after the next step of the master, replica 1; none if there is none.
std::optional<std::vector<member>> next_members(
  std::vector<member> now, std::vector<member> wanted, bool has_caught_up = true) {
  auto config = shard_config{};
  config.members = std::move(now);
  auto next = next_config(config, {std::move(wanted), 1}, replica_id{1}, [=](replica_id) {
    return has_caught_up;
  });
  return next ? std::optional{next->members} : std::nullopt;
}

using members = std::vector<member>;

/// Replica 1 is the master of a group of three.
struct members_fixture : replica_fixture {
  members_fixture() { rule(); }

  void want(members wanted, std::uint64_t version = 1) {
    out = core.members_wanted({std::move(wanted), version}, now);
  }

  /// Lets a beat pass. Replicas 2 and `other` answer it. Returns the members of the CONFIG
  /// that it appended, if any.
  members next_beat(std::uint64_t other = 3) {
    now += 100ms;
    tick();
    const auto appended = out.append;
    for (const auto from : {std::uint64_t{2}, other})
      hear(from, 2, beat_ack{core.state().master->round, {}, {}});
    if (appended.empty())
      return {};
    return std::get<shard_config>(appended.at(0)->payload()).members;
  }

  void commit() {
    sync();
    acked(2, end_of(*this).seq.value());
    acked(3, end_of(*this).seq.value());
  }

  /// Replica `who` subscribes with an empty log, and gets everything.
  void catches_up(std::uint64_t who) {
    auto x = subscribe{};
    x.stream = who;
    x.credit_bytes = 1'000'000;
    hear(who, 2, x);
    acked(who, end_of(*this).seq.value());
  }
};

} // namespace

TEST_CASE("membership: the next step adds, then promotes, then removes") {
  const auto old = members{voter(1), voter(2), voter(3)};
  const auto wanted = members{voter(1), voter(2), voter(4)};
  CHECK(next_members(old, wanted) == members{voter(1), voter(2), voter(3), learner(4)});
  const auto added = members{voter(1), voter(2), voter(3), learner(4)};
  CHECK(!next_members(added, wanted, false)); // It must catch up first.
  const auto promoted = members{voter(1), voter(2), voter(3), voter(4)};
  CHECK(next_members(added, wanted) == promoted);
  CHECK(next_members(promoted, wanted) == wanted);
  CHECK(!next_members(wanted, wanted));
}

TEST_CASE("membership: a learner that is not wanted does not wait for its successor") {
  const auto now = members{voter(1), voter(2), voter(3), learner(4), learner(5)};
  CHECK(
    next_members(now, {voter(1), voter(2), voter(5)}, false)
    == members{voter(1), voter(2), voter(3), learner(5)});
}

TEST_CASE("membership: a master never removes itself") {
  const auto wanted = members{voter(2), voter(3), voter(4)};
  CHECK(!next_members({voter(1), voter(2), voter(3), voter(4)}, wanted));
}

TEST_CASE("membership: a voter can become a learner") {
  CHECK(
    next_members({voter(1), voter(2), voter(3)}, {voter(1), voter(2), learner(3)})
    == members{voter(1), voter(2), learner(3)});
}

TEST_CASE_FIXTURE(members_fixture, "replica: a master replaces a member step by step") {
  const auto wanted = members{voter(1), voter(2), voter(4)};
  want(wanted);
  CHECK(next_beat() == members{voter(1), voter(2), voter(3), learner(4)});
  CHECK(next_beat().empty()); // The last CONFIG is not committed.
  commit();
  CHECK(next_beat().empty()); // The learner has nothing.
  catches_up(4);
  CHECK(next_beat(4).empty());
  CHECK(next_beat(4).empty());
  CHECK(next_beat(4) == members{voter(1), voter(2), voter(3), voter(4)});
  sync();
  acked(2, end_of(*this).seq.value());
  CHECK(next_beat(4).empty()); // Two of four voters are no majority.
  acked(4, end_of(*this).seq.value());
  CHECK(next_beat(4) == wanted);
  CHECK(!core.state().master->peers.contains(replica_id{3}));
}

// Found by the simulator: a paused learner missed that it was removed and added again. It
// waited for records, and the master waited for its subscription.
TEST_CASE_FIXTURE(members_fixture, "replica: a learner without a stream gets a Ship") {
  want({voter(1), voter(2), voter(4)});
  REQUIRE(next_beat(4) == members{voter(1), voter(2), voter(3), learner(4)});
  CHECK(sent<ship>().at(0).prev == end_of(*this));
}

TEST_CASE_FIXTURE(members_fixture, "replica: a master that must go hands over first") {
  want({voter(2), voter(3)});
  commit();
  CHECK(next_beat().empty());
  REQUIRE(core.state().master->handover);
  CHECK(core.state().master->handover->to != replica_id{1});
}

TEST_CASE_FIXTURE(members_fixture, "replica: an older placement changes nothing") {
  want({voter(1), voter(2), voter(3)}, 5);
  want({voter(1), voter(2)}, 4);
  CHECK(next_beat().empty());
}

TEST_CASE_FIXTURE(members_fixture, "replica: a placement without voters is ignored") {
  want({learner(2)});
  CHECK(next_beat().empty());
  CHECK(!core.state().master->handover);
}

TEST_CASE("replica: one that joins takes the log from its master") {
  auto store = memory_store{};
  auto core = replica{replica_fixture::self(), store, nullptr};
  const auto now = time_point{1h};
  auto found = recovered{};
  found.hard.at = epoch{1};
  auto out = core.start(std::move(found), now);
  CHECK(!core.state().quarantined);
  out = core.tick(now + 10s);
  CHECK(out.messages.empty()); // It does not stand.
  const auto hear = [&](message_body body) {
    out = core.received(
      {core.state().self.who.cluster, shard_id{1}, replica_id{2}, incarnation{1},
       replica_id{1}, incarnation{0}, lsn{1}, epoch{3}, std::move(body)},
      now + 10s);
    REQUIRE(!out.messages.empty());
  };
  hear(beat{1, lsn{5}, lsn{0}});
  const auto asked = std::get<subscribe>(out.messages.at(0).body);
  CHECK(asked.end == position{});
  auto config = shard_config{};
  config.members = {learner(1), voter(2)};
  out = core.received(
    {core.state().self.who.cluster, shard_id{1}, replica_id{2}, incarnation{1},
     replica_id{1}, incarnation{0}, lsn{1}, epoch{3},
     ship{asked.stream, {}, {make_record(1, 1, config)}, lsn{1}}},
    now + 10s);
  CHECK(core.state().config().members == config.members);
  out = core.synced_to(0, lsn{1}, now + 10s);
  CHECK(std::get<ship_ack>(out.messages.at(0).body).acked == lsn{1});
}

TEST_CASE("replica: a learner votes for a candidate that knows it as a voter") {
  auto f = replica_fixture{};
  auto config = shard_config{};
  config.members = {learner(1), voter(2), voter(3)};
  f.now += 10s;
  f.hear(2, 2, ship{1, end_of(f), {make_record(2, 3, config)}, lsn{0}});
  f.now += 10s;
  f.tick();
  CHECK(f.sent<pre_vote>().empty());
  f.hear(3, 4, vote{end_of(f), false});
  REQUIRE(f.sent<vote_reply>().size() == 1);
  CHECK(f.sent<vote_reply>().at(0).granted);
}
