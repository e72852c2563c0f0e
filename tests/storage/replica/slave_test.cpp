// What a slave appends, acknowledges and cuts off.

#include "tests/storage/replica/replica_fixture.hpp"

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::storage;
using namespace troupe::storage::test;
using namespace std::chrono_literals;

using fixture = replica_fixture;

TEST_CASE_FIXTURE(fixture, "replica: an acknowledgement waits for the disk") {
  hear(2, 2, ship{0, end_of(*this), {make_write(2, 3)}, lsn{0}});
  CHECK(sent<ship_ack>().empty());
  CHECK(out.append.size() == 1);
  sync();
  CHECK(sent<ship_ack>().at(0).acked == lsn{3});
}

TEST_CASE("replica: only what equals the master's log is acknowledged and committed") {
  auto f = fixture{5};
  f.hear(2, 2, ship{0, {epoch{1}, lsn{2}}, {make_write(1, 3)}, lsn{9}});
  CHECK(f.sent<ship_ack>().at(0).acked == lsn{3});
  CHECK(f.core.state().commit == lsn{3});
}

TEST_CASE("replica: another master's record cuts off what stands in its place") {
  auto f = fixture{5};
  f.hear(2, 3, ship{0, {epoch{1}, lsn{4}}, {make_write(3, 5)}, lsn{0}});
  CHECK(f.out.truncate_after == lsn{4});
  CHECK(f.out.cut == 1);
  CHECK(end_of(f) == position{epoch{3}, lsn{5}});
  f.out = f.core.synced_to(0, lsn{7}, f.now); // This sync began before the truncation.
  CHECK(f.core.state().durable == lsn{4});
  f.out = f.core.synced_to(1, lsn{5}, f.now);
  CHECK(f.core.state().durable == lsn{5});
}

TEST_CASE_FIXTURE(fixture, "replica: a gap is asked for, once in three beats") {
  auto gap = ship{0, {epoch{2}, lsn{9}}, {make_write(2, 10)}, lsn{0}};
  hear(2, 2, gap);
  CHECK(sent<subscribe>().size() == 1);
  hear(2, 2, gap);
  CHECK(sent<subscribe>().empty());
  now += 300ms;
  hear(2, 2, gap);
  CHECK(sent<subscribe>().size() == 1);
}

TEST_CASE("replica: a divergence is obeyed once, and only when it answers the asking") {
  auto f = fixture{5};
  f.hear(2, 2, beat{1, lsn{0}, lsn{0}});
  auto stream = f.sent<subscribe>().at(0).stream;
  f.hear(2, 2, diverged{stream + 1, {epoch{1}, lsn{4}}});
  CHECK(!f.out.truncate_after);
  f.hear(2, 2, diverged{stream, {epoch{1}, lsn{4}}});
  CHECK(f.out.truncate_after == lsn{4});
  CHECK(f.sent<subscribe>().size() == 1);
  f.hear(2, 2, diverged{stream, {epoch{1}, lsn{3}}});
  CHECK(!f.out.truncate_after);
}

TEST_CASE_FIXTURE(fixture, "replica: a divergence before the commit is quarantine") {
  hear(2, 2, ship{0, end_of(*this), {}, lsn{2}});
  CHECK(core.state().commit == lsn{2});
  hear(3, 3, beat{1, lsn{2}, lsn{0}});
  auto stream = sent<subscribe>().at(0).stream;
  hear(3, 3, diverged{stream, {epoch{1}, lsn{1}}});
  CHECK(core.state().quarantined);
  now += 9s;
  hear(2, 9, vote{{epoch{8}, lsn{99}}, false});
  CHECK(out.messages.empty());
}

TEST_CASE("replica: a slave whose store is slow stops its master, and lets it go on") {
  auto self = replica_fixture::self();
  self.unapplied_bytes_max = 1'000;
  auto f = fixture{0, self};
  f.hear(2, 2, ship{0, end_of(f), {}, lsn{2}});
  f.out = f.core.applied_to(lsn{2}, f.now);
  auto value = std::string(2'000, 'v');
  f.hear(2, 2, ship{0, end_of(f), {make_write(2, 3, "k", value)}, lsn{3}});
  f.sync();
  REQUIRE(f.out.apply);
  CHECK(f.sent<ship_ack>().at(0).acked == lsn{3});
  CHECK(f.sent<ship_ack>().at(0).credit_bytes == 0);
  f.hear(2, 2, ship{0, end_of(f), {}, lsn{3}}); // The master asks for credit.
  CHECK(f.sent<ship_ack>().at(0).credit_bytes == 0);
  f.out = f.core.applied_to(lsn{3}, f.now);
  REQUIRE(f.sent<ship_ack>().size() == 1);
  CHECK(f.sent<ship_ack>().at(0).credit_bytes == 1'000);
}

// To commit them, the master may have to ship more records. If they counted, the slave
// could wait forever.
TEST_CASE("replica: uncommitted records do not stop a slave's master") {
  auto self = replica_fixture::self();
  self.unapplied_bytes_max = 1'000;
  auto f = fixture{0, self};
  f.hear(
    2, 2, ship{0, end_of(f), {make_write(2, 3, "k", std::string(2'000, 'v'))}, lsn{0}});
  f.sync();
  CHECK(f.sent<ship_ack>().at(0).credit_bytes == 1'000);
}

TEST_CASE("replica: a slave with less than it has acknowledged takes part in nothing") {
  auto f = replica_fixture{3};
  auto sign = beat{1, lsn{0}, lsn{0}};
  sign.acked = lsn{5};
  f.hear(2, 2, sign);
  REQUIRE(!f.core.state().quarantined);
  sign.acked = lsn{6};
  f.hear(2, 2, sign);
  CHECK(f.out.messages.empty());
  REQUIRE(f.out.told.size() == 1);
  CHECK(std::get<was_quarantined>(f.out.told[0]).rolled_back);
  f.now += std::chrono::seconds{10};
  f.hear(3, 3, vote{{epoch{2}, lsn{9}}});
  CHECK(f.out.messages.empty());
}

TEST_CASE("replica: committed records that the master lacks are saved") {
  auto f = replica_fixture{3};
  f.hear(2, 1, ship{0, end_of(f), {}, lsn{5}});
  f.hear(3, 2, beat{1, lsn{0}, lsn{0}});
  const auto stream = f.sent<subscribe>().at(0).stream;
  const auto shared = position{epoch{1}, lsn{3}};
  SUBCASE("it has the next records") { f.hear(3, 2, diverged{stream, shared}); }
  SUBCASE("it offers a copy") { f.hear(3, 2, needs_checkpoint{stream, shared}); }
  CHECK(!f.out.fetch);
  REQUIRE(f.out.told.size() == 1);
  CHECK(std::get<was_quarantined>(f.out.told[0]).diverged_behind == lsn{3});
}
