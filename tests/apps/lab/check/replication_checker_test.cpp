// Each check of `replication_checker` is seen to fail. Simulations of correct code never show
// that, and a broken replica usually violates several properties at once.

#include "apps/lab/check/replication_checker.hpp"
#include "tests/storage/replica/replica_fixture.hpp"

#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::storage::test {
namespace {

/// Replica 1 with a checker that watches it. The checker knows two writes of epoch 1 as
/// its log.
struct watched_replica : replica_fixture {
  static constexpr auto one = replica_id{1};
  static constexpr auto three = replica_id{3};

  lab::replication_checker checker;
  std::vector<record_ptr> records{make_write(1, 1), make_write(1, 2)};

  /// The state of the replica, for changes that no correct replica makes.
  replica_state& corrupt() {
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): the replica is not const.
    return const_cast<replica_state&>(core.state());
  }

  void start_one() { checker.started(one, {}, records, {epoch{1}, {}}); }

  /// Becomes master of epoch 2, whose first record has LSN 3.
  void elect() {
    start_one();
    win();
    checker.handled(core, out);
  }

  /// Commits LSN 3. The checker does not see that yet.
  void commit_unseen() {
    elect();
    sync();
    acked(2, 3);
  }

  void commit() {
    commit_unseen();
    checker.handled(core, out);
  }

  /// Claims to be the master of `at`, whatever its log contains.
  void claim(epoch at) {
    corrupt().at = at;
    corrupt().master->start = lsn{0};
  }

  /// Continues as replica 3, which has another record at LSN 3.
  void become_three() {
    corrupt().self.who.replica = three;
    corrupt().voted_for = three;
    records.push_back(make_write(1, 3));
    checker.started(three, {}, records, {epoch{1}, {}});
  }

  void look() { checker.handled(core, {}); }

  /// Sends a message of epoch 2 to replica 3. LSN 2 is durable.
  void send(message_body body, const hard_state& durable, bool quarantined = false) {
    auto m = message{};
    m.from = one;
    m.to = three;
    m.at = epoch{2};
    m.body = std::move(body);
    checker.sent(m, durable, lsn{2}, quarantined);
  }

  /// Checks that `event` violates a property, and that the report contains `words`.
  template <class Event>
  static void violates(const char* words, Event event) {
    CHECK_THROWS_WITH_AS(event(), doctest::Contains{words}, lab::property_violated);
  }
};

} // namespace

TEST_CASE_FIXTURE(watched_replica, "replication_checker: a correct master passes") {
  commit();
  CHECK(checker.election_count() == 1);
  CHECK(checker.promised_count() == 3);
  CHECK_NOTHROW(checker.acknowledged({epoch{2}, lsn{3}}));
}

TEST_CASE_FIXTURE(watched_replica, "replication_checker: an epoch has one master") {
  elect();
  become_three();
  violates("I1: ", [&] { look(); });
}

TEST_CASE_FIXTURE(watched_replica, "replication_checker: a master has all promises") {
  commit();
  become_three();
  claim(epoch{3});
  violates("I2: ", [&] { look(); });
}

TEST_CASE_FIXTURE(watched_replica, "replication_checker: committed records stay") {
  commit();
  auto cut = replica_output{};
  cut.truncate_after = lsn{2};
  violates("cuts off committed", [&] { checker.handled(core, cut); });
}

TEST_CASE_FIXTURE(watched_replica, "replication_checker: only masters commit") {
  commit_unseen();
  corrupt().master.reset();
  violates("what nobody promised", [&] { checker.handled(core, out); });
}

TEST_CASE_FIXTURE(watched_replica, "replication_checker: slaves commit the same record") {
  commit();
  become_three();
  corrupt().master.reset();
  violates("another record than was promised", [&] { look(); });
}

TEST_CASE_FIXTURE(watched_replica, "replication_checker: a promise never changes") {
  commit_unseen();
  claim(epoch{5});
  checker.handled(core, out);
  become_three();
  claim(epoch{4});
  violates("I5: ", [&] { look(); });
}

TEST_CASE_FIXTURE(watched_replica, "replication_checker: a position names one record") {
  start_one();
  violates("I6: ", [&] { checker.started(three, {}, {make_write(1, 1, "other")}, {}); });
}

TEST_CASE_FIXTURE(watched_replica, "replication_checker: equal logs give equal states") {
  const auto at = position{epoch{1}, lsn{2}};
  checker.applied(one, at, 7);
  checker.applied(three, at, 7);
  violates("I7: ", [&] { checker.applied(three, at, 8); });
}

TEST_CASE_FIXTURE(watched_replica, "replication_checker: a commit does not go back") {
  commit();
  corrupt().commit = corrupt().applying = corrupt().applied = lsn{0};
  violates("I8: the commit", [&] { look(); });
}

TEST_CASE_FIXTURE(watched_replica, "replication_checker: a restart forgets nothing") {
  const auto voted = hard_state{epoch{2}, three};
  checker.started(one, {}, records, voted);
  checker.stopped(one, lsn{2});
  violates("I8: the epoch", [&] { start_one(); });
  violates("forgot its vote", [&] { checker.started(one, {}, records, {epoch{2}, {}}); });
  violates("less than was durable", [&] { checker.started(one, {}, {}, voted); });
}

TEST_CASE_FIXTURE(watched_replica, "replication_checker: what is said is durable") {
  const auto voted = hard_state{epoch{2}, three};
  send(vote_reply{true}, voted);
  violates("speaks in epoch", [&] { send(stale{}, {epoch{1}, {}}); });
  violates("votes before", [&] { send(vote_reply{true}, {epoch{2}, {}}); });
  violates("acknowledges what", [&] { send(ship_ack{lsn{3}, lsn{0}}, voted); });
  violates("I13: ", [&] { send(vote_reply{true}, voted, true); });
}

TEST_CASE_FIXTURE(watched_replica, "replication_checker: a replica's invariants count") {
  elect();
  corrupt().commit = lsn{9};
  violates("I3: a committed record was cut off", [&] { look(); });
}

TEST_CASE_FIXTURE(watched_replica, "replication_checker: a copy is promised, and new") {
  commit();
  checker.installing(one, {epoch{2}, lsn{9}});
  violates("I4: ", [&] { checker.installed(one); });
  checker.installing(one, {epoch{1}, lsn{2}});
  violates("too old", [&] { checker.installed(one); });
}

TEST_CASE_FIXTURE(watched_replica, "replication_checker: voters change one at a time") {
  commit();
  auto step = replica_output{};
  step.append = {make_record(2, 4, shard_config{})};
  violates("more than one voter", [&] { checker.handled(core, step); });
}

TEST_CASE_FIXTURE(watched_replica, "replication_checker: a request is executed once") {
  records[1] = make_record(1, 2, records[0]->payload());
  violates("dedup: ", [&] { commit(); });
}

TEST_CASE_FIXTURE(watched_replica, "replication_checker: answers are true, and single") {
  commit();
  violates("I10: ", [&] { checker.acknowledged({epoch{2}, lsn{9}}); });
  violates("another request", [&] { checker.acknowledged({}, records[0]->at); });
  checker.asked(one, ticket{5});
  CHECK(checker.unanswered().has_value());
  checker.answered(one, ticket{5});
  CHECK(!checker.unanswered());
  violates("twice", [&] { checker.answered(one, ticket{5}); });
}

TEST_CASE_FIXTURE(watched_replica, "replication_checker: what is cut off is saved") {
  lab::replication_checker::cut_off(records, records);
  violates("lost+found: ", [&] { lab::replication_checker::cut_off(records, {}); });
}

TEST_CASE_FIXTURE(watched_replica, "replication_checker: one replica holds a lease") {
  lab::replication_checker::leases(1);
  violates("I11: ", [] { lab::replication_checker::leases(2); });
}

} // namespace troupe::storage::test
