// A slave whose next records the master's log no longer has gets a copy of the store.

#include "tests/storage/replica/replica_fixture.hpp"

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::storage;
using namespace troupe::storage::test;
using namespace std::chrono_literals;

namespace {

position record_at(std::uint64_t e, std::uint64_t n) { return {epoch{e}, lsn{n}}; }

/// The state of another replica that has applied everything up to `last`.
applied_state copy_at(const replica_fixture& f, const position& last) {
  auto result = applied_state{};
  result.at = last;
  result.config = f.core.state().config();
  result.slots.owned = {{{slot{0}, slot{16383}}, 0}};
  result.epochs = {{epoch{1}, lsn{1}}, {epoch{2}, lsn{50}}};
  return result;
}

/// Replica 1 has 12 records, and its master's log begins behind 90.
struct behind_fixture : replica_fixture {
  behind_fixture() : replica_fixture{10} {
    now += 5s;
    hear(2, 2, beat{1, lsn{100}, lsn{0}});
    REQUIRE(sent<subscribe>().size() == 1);
    hear(2, 2, needs_checkpoint{sent<subscribe>().at(0).stream, record_at(1, 9)});
  }

  void install(const position& last) {
    out = core.checkpoint_arrived({last, epoch{2}}, now);
    REQUIRE(out.install);
    out = core.checkpoint_installed(copy_at(*this, last), now);
    CHECK(!check_invariants(core.state()));
  }
};

} // namespace

TEST_CASE_FIXTURE(behind_fixture, "replica: a slave fetches a copy, once, and waits") {
  REQUIRE(out.fetch);
  CHECK(out.fetch->from == replica_id{2});
  now += 5s;
  hear(2, 2, beat{2, lsn{100}, lsn{0}});
  CHECK(sent<subscribe>().empty());
  CHECK(sent<beat_ack>().size() == 1); // It still promises to follow.
  CHECK(!out.fetch);
}

TEST_CASE_FIXTURE(behind_fixture, "replica: a copy replaces log and store") {
  out = core.checkpoint_arrived({record_at(2, 100), epoch{2}}, now);
  REQUIRE(out.install);
  CHECK(*out.install == checkpoint_install{record_at(2, 100), lsn{9}});
  out = core.checkpoint_installed(copy_at(*this, record_at(2, 100)), now);
  CHECK(end_of(*this) == record_at(2, 100));
  CHECK(core.state().applied == lsn{100});
  CHECK(core.state().commit == lsn{100});
  hear(2, 2, beat{3, lsn{101}, lsn{0}});
  REQUIRE(sent<subscribe>().size() == 1);
  CHECK(sent<subscribe>().at(0).end == record_at(2, 100));
  CHECK(sent<subscribe>().at(0).history == std::vector<epoch_start>{{epoch{2}, lsn{50}}});
}

TEST_CASE_FIXTURE(
  behind_fixture, "replica: the base of a copy may be reported before the copy") {
  out = core.checkpoint_arrived({record_at(2, 100), epoch{2}}, now);
  REQUIRE(out.install);
  out = core.released_to(lsn{100}, now);
  out = core.checkpoint_installed(copy_at(*this, record_at(2, 100)), now);
  CHECK(core.state().log.base() == record_at(2, 100));
}

TEST_CASE("replica: a slave gets its copy although the master has an old stream") {
  auto f = replica_fixture{10};
  f.now += 5s;
  f.hear(2, 2, beat{1, lsn{100}, lsn{0}});
  const auto stream = f.sent<subscribe>().at(0).stream;
  f.hear(2, 2, ship{stream, end_of(f), {}, lsn{0}});
  REQUIRE(f.core.state().stream.established);
  f.hear(2, 2, needs_checkpoint{stream + 1, {}});
  CHECK(!f.out.fetch);
  REQUIRE(f.sent<subscribe>().size() == 1);
  f.hear(2, 2, needs_checkpoint{f.sent<subscribe>().at(0).stream, end_of(f)});
  CHECK(f.out.fetch);
}

TEST_CASE_FIXTURE(behind_fixture, "replica: a failed copy is asked for again") {
  out = core.checkpoint_failed(now);
  now += 1s;
  hear(2, 2, beat{2, lsn{100}, lsn{0}});
  CHECK(sent<subscribe>().size() == 1);
}

TEST_CASE_FIXTURE(behind_fixture, "replica: nobody stands while its log is replaced") {
  out = core.checkpoint_arrived({record_at(2, 100), epoch{2}}, now);
  now += 10s;
  tick();
  CHECK(sent<pre_vote>().empty());
  hear(2, 2, transfer_now{});
  CHECK(!core.state().candidate);
}

// The master of epoch 2 may lack what was committed in epoch 5. If the slave acknowledged
// the copy in epoch 2, that master could commit records that contradict it.
TEST_CASE_FIXTURE(behind_fixture, "replica: a copy from a later epoch ends the old one") {
  out = core.checkpoint_arrived({record_at(2, 100), epoch{5}}, now);
  CHECK(core.state().at == epoch{5});
  REQUIRE(out.hard);
  CHECK(out.hard->at == epoch{5});
  CHECK(out.install);
}

TEST_CASE_FIXTURE(behind_fixture, "replica: a copy that is not newer is dropped") {
  out = core.checkpoint_arrived({record_at(1, 9), epoch{2}}, now);
  CHECK(!out.install);
  now += 1s;
  hear(2, 2, beat{2, lsn{100}, lsn{0}});
  CHECK(sent<subscribe>().size() == 1);
}

TEST_CASE_FIXTURE(
  behind_fixture, "replica: a sync of the new log may be reported first") {
  out = core.checkpoint_arrived({record_at(2, 100), epoch{2}}, now);
  out = core.synced_to(out.cut, lsn{100}, now);
  CHECK(!check_invariants(core.state()));
}

TEST_CASE("replica: records that a copy replaces do not keep it awake") {
  auto patient = replica_fixture::self();
  patient.apply_after = 100ms;
  auto f = replica_fixture{10, patient};
  f.now += 5s;
  f.hear(2, 2, beat{1, lsn{0}, lsn{0}});
  const auto stream = f.sent<subscribe>().at(0).stream;
  f.hear(2, 2, ship{stream, record_at(1, 12), {}, lsn{12}});
  f.hear(2, 2, needs_checkpoint{stream, {}});
  f.out = f.core.checkpoint_arrived({record_at(2, 100), epoch{2}}, f.now);
  f.now += 200ms;
  f.tick();
  CHECK(f.out.wake_at > f.now);
}

TEST_CASE("replica: a copy waits until the store applies nothing any more") {
  auto f = replica_fixture{10};
  f.now += 5s;
  f.hear(2, 2, beat{1, lsn{0}, lsn{0}});
  const auto stream = f.sent<subscribe>().at(0).stream;
  f.hear(2, 2, ship{stream, record_at(1, 12), {}, lsn{12}});
  REQUIRE(f.out.apply);
  f.hear(2, 2, needs_checkpoint{stream, {}});
  REQUIRE(f.out.fetch);
  f.out = f.core.checkpoint_arrived({record_at(2, 100), epoch{2}}, f.now);
  CHECK(!f.out.install);
  f.out = f.core.applied_to(lsn{12}, f.now);
  REQUIRE(f.out.install);
  CHECK(f.out.install->common == lsn{12});
}

TEST_CASE("replica: a master sends a slave that is behind its log to get a copy") {
  auto f = replica_fixture{10};
  f.rule();
  auto x = subscribe{};
  x.stream = 7;
  x.end = record_at(1, 4);
  x.history = {{epoch{1}, lsn{1}}};
  x.takes_copies = true; // And without credit, so it has only begun.
  f.hear(3, 2, x);
  CHECK(f.sent<needs_checkpoint>().empty());
  f.out = f.core.flushed_to(lsn{12}, f.now);
  CHECK(f.out.release_if_full == lsn{12});
  CHECK(!f.out.release); // Replica 3 does not have it.
  f.out = f.core.released_to(lsn{12}, f.now);
  REQUIRE(f.sent<needs_checkpoint>().size() == 1);
  CHECK(f.sent<needs_checkpoint>().at(0) == needs_checkpoint{7, {}});
  x.stream = 8;
  f.hear(3, 2, x);
  REQUIRE(f.sent<needs_checkpoint>().size() == 1);
  CHECK(f.sent<needs_checkpoint>().at(0) == needs_checkpoint{8, record_at(1, 4)});
  x.takes_copies = false; // An earlier version.
  f.hear(3, 2, x);
  CHECK(f.sent<needs_checkpoint>().empty());
}
