// How a master sends its log, and when it deletes it.

#include "tests/storage/replica/replica_fixture.hpp"

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::storage;
using namespace troupe::storage::test;
using namespace std::chrono_literals;

using fixture = replica_fixture;

TEST_CASE_FIXTURE(fixture, "replica: a subscriber is told where the logs part") {
  rule();
  hear(3, 2, subscribe{7, {epoch{1}, lsn{6}}, {{epoch{1}, lsn{1}}}, 1'000'000});
  CHECK(sent<diverged>().at(0).common == position{epoch{1}, lsn{2}});
  hear(3, 2, subscribe{8, {epoch{1}, lsn{2}}, {{epoch{1}, lsn{1}}}, 1'000'000});
  CHECK(sent<ship>().at(0).prev == position{epoch{1}, lsn{2}});
  CHECK(sent<ship>().at(0).records.size() == 1);
}

// Found by the simulator, seed 1000059: the stream was set back by a late subscription,
// and the master tried to read records that were deleted.
TEST_CASE_FIXTURE(fixture, "replica: a late subscription does not end a live stream") {
  rule();
  hear(3, 2, subscribe{8, {epoch{1}, lsn{2}}, {{epoch{1}, lsn{1}}}, 1'000'000});
  acked(3, 3);
  hear(3, 2, subscribe{7, {epoch{1}, lsn{2}}, {{epoch{1}, lsn{1}}}, 1'000'000});
  CHECK(out.messages.empty());
  CHECK(core.state().master->peers.at(replica_id{3}).stream->id == 8);
}

// Found by the simulator, seed 1000054: the master never learned that a majority had its
// log. It committed nothing, and so had no room for a write that would have told it.
TEST_CASE_FIXTURE(
  fixture, "replica: a slave whose first ShipAck is lost is asked again") {
  rule();
  hear(3, 2, subscribe{8, end_of(*this), {{epoch{1}, lsn{1}}, {epoch{2}, lsn{3}}}, 100});
  const auto is_asked = [this] {
    now += 300ms;
    hear(3, 2, beat_ack{core.state().master->round, lsn{3}, lsn{3}});
    return !sent<ship>().empty();
  };
  CHECK(is_asked());
  acked(3, 3);
  CHECK(!is_asked());
}

TEST_CASE_FIXTURE(fixture, "replica: no more is under way than a slave gave credit for") {
  rule();
  hear(3, 2, subscribe{8, end_of(*this), {{epoch{1}, lsn{1}}, {epoch{2}, lsn{3}}}, 100});
  for (std::uint64_t i = 1; i <= 5; ++i)
    out = core.write(some_write(i), now);
  const auto& stream = *core.state().master->peers.at(replica_id{3}).stream;
  CHECK(stream.sent == lsn{4});
  hear(3, 2, ship_ack{lsn{4}, lsn{0}, 100});
  CHECK(stream.sent == end_of(*this).seq);
}

TEST_CASE("replica: applied records stay in memory only while a slave lacks them") {
  auto self = fixture::self();
  self.spare_tail_bytes = 0;
  auto f = fixture{0, self};
  f.rule();
  const auto& log = f.core.state().log;
  CHECK(log.find(lsn{3}) != nullptr);
  f.acked(3, 3);
  f.out = f.core.write(f.some_write(1), f.now);
  f.sync();
  f.acked(2, 4);
  f.out = f.core.applied_to(lsn{4}, f.now);
  CHECK(log.find(lsn{3}) == nullptr);
  CHECK(log.find(lsn{4}) != nullptr);
}

TEST_CASE_FIXTURE(
  fixture, "replica: the log is let go when all hold it and it is flushed") {
  rule();
  out = core.flushed_to(lsn{3}, now);
  CHECK(!out.release);
  acked(3, 2);
  now += 100ms;
  tick();
  CHECK(out.release == lsn{2});
}

TEST_CASE_FIXTURE(
  fixture, "replica: a slave without credit gets no records, and is asked for credit") {
  rule();
  hear(3, 2, subscribe{8, end_of(*this), {{epoch{1}, lsn{1}}, {epoch{2}, lsn{3}}}, 0});
  out = core.write(some_write(1), now);
  CHECK(sent<ship>().empty());
  const auto is_asked_after = [this](duration silence) {
    now += silence;
    hear(3, 2, beat_ack{core.state().master->round, lsn{3}, lsn{3}});
    CHECK((sent<ship>().empty() || sent<ship>().at(0).records.empty()));
    return !sent<ship>().empty();
  };
  CHECK(!is_asked_after(200ms));
  CHECK(is_asked_after(100ms));
  CHECK(!is_asked_after(200ms));
  CHECK(is_asked_after(100ms)); // The first request or its answer was lost.
  hear(3, 2, ship_ack{lsn{3}, lsn{3}, 1'000});
  REQUIRE(sent<ship>().size() == 1);
  CHECK(sent<ship>().at(0).records.size() == 1);
}

TEST_CASE_FIXTURE(fixture, "replica: a beat tells each slave what it has acknowledged") {
  rule();
  now += 100ms;
  tick();
  REQUIRE(sent<beat>().size() == 2);
  CHECK(sent<beat>()[0].acked == lsn{3});
  CHECK(sent<beat>()[1].acked == lsn{0});
}
