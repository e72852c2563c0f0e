// When a master keeps records from a slave that their commit does not need.

#include "tests/storage/replica/replica_fixture.hpp"

#include <map>

#include <doctest/doctest.h>

namespace troupe::storage::test {

namespace {

using record_counts = std::map<std::uint64_t, std::size_t>; // By slave.

/// Both slaves have got record 4. Replica 2 has acknowledged it first, so replica 3 is spare.
struct sparing_master : replica_fixture {
  static replica_config settings(duration spare_delay = 20ms) {
    auto result = self();
    result.group_delay_max = 2ms;
    result.spare_delay_max = spare_delay;
    result.batch_bytes = 1'000;
    result.apply_after = 1s;
    return result;
  }

  explicit sparing_master(const replica_config& config = settings())
      : replica_fixture{0, config} {
    win();
    sync();
    for (const auto slave : {2U, 3U}) {
      hear(
        slave, 2,
        subscribe{
          slave, end_of(*this), {{epoch{1}, lsn{1}}, {epoch{2}, lsn{3}}}, 1'000'000});
      acked(slave, 3);
      hear(slave, 2, beat_ack{1, lsn{3}, lsn{0}});
    }
    out = core.applied_to(lsn{3}, now);
    now += 25ms;
    shared_at = now;
    REQUIRE(write() == record_counts{{2, 1}, {3, 1}});
    commit_with(2);
    acked(3, 4);
  }

  [[nodiscard]] record_counts shipped() const {
    auto result = record_counts{};
    for (const auto& x : out.messages)
      if (const auto* body = std::get_if<ship>(&x.body); body && !body->records.empty())
        result[x.to.value()] += body->records.size();
    return result;
  }

  record_counts write() {
    out = core.write(some_write(++write_count), now);
    return shipped();
  }

  void commit_with(std::uint64_t slave) {
    sync();
    acked(slave, end_of(*this).seq.value());
    REQUIRE(core.state().commit == end_of(*this).seq);
  }

  std::uint64_t write_count = 0;
  time_point shared_at;
};

} // namespace

TEST_CASE_FIXTURE(sparing_master, "spare_slaves: the slower slave gets one batch later") {
  for (auto i = 0; i < 3; ++i) {
    now += 1ms;
    CHECK(write() == record_counts{{2, 1}});
    commit_with(2);
  }
  REQUIRE(out.wake_at == shared_at + 20ms);
  now = out.wake_at;
  tick();
  CHECK(shipped() == record_counts{{3, 3}});
  CHECK(out.wake_at > now + 20ms);
}

TEST_CASE_FIXTURE(sparing_master, "spare_slaves: a write after a pause goes to all") {
  now += 20ms;
  CHECK(write() == record_counts{{2, 1}, {3, 1}});
}

TEST_CASE_FIXTURE(sparing_master, "spare_slaves: a slave that stalls delays once") {
  CHECK(write() == record_counts{{2, 1}});
  sync();
  REQUIRE(out.wake_at == now + 2ms);
  now = out.wake_at;
  tick();
  CHECK(shipped() == record_counts{{3, 1}});
  commit_with(3);
  CHECK(write() == record_counts{{3, 1}});
}

TEST_CASE_FIXTURE(sparing_master, "spare_slaves: the faster slave takes over") {
  now += 20ms;
  REQUIRE(write().size() == 2);
  commit_with(3);
  acked(2, 5);
  CHECK(write() == record_counts{{3, 1}});
}

TEST_CASE_FIXTURE(sparing_master, "spare_slaves: a full batch is not kept") {
  auto large = some_write(++write_count);
  large.what
    = conditional_write{{}, {{"k", row{1, 0, 0, std::string(1'000, 'v')}}}, "", ""};
  out = core.write(large, now);
  CHECK(shipped() == record_counts{{2, 1}, {3, 1}});
}

TEST_CASE_FIXTURE(
  sparing_master, "spare_slaves: none is spare if it may soon be needed") {
  REQUIRE(write() == record_counts{{2, 1}});
  SUBCASE("in a handover") { out = core.transfer_to(replica_id{3}, now); }
  SUBCASE("before a handover") { out = core.set_reluctant(true, now); }
  SUBCASE("with a full disk") {
    hear(3, 2, beat_ack{1, lsn{4}, lsn{0}, false, false, disk_level::exhausted});
  }
  CHECK(shipped() == record_counts{{3, 1}});
}

TEST_CASE_FIXTURE(
  sparing_master, "spare_slaves: none is spare while clients wait for it") {
  REQUIRE(write() == record_counts{{2, 1}});
  commit_with(2);
  SUBCASE("with WAIT") { out = core.slaves_awaited(2, now); }
  SUBCASE("with a read") { hear(3, 2, ship_ack{lsn{4}, lsn{0}, 1'000'000, true}); }
  CHECK(shipped() == record_counts{{3, 1}});
  CHECK(write() == record_counts{{2, 1}, {3, 1}});
  commit_with(2);
  for (const auto until = now + 1s; now < until;) {
    now += 100ms;
    tick();
    hear(2, 2, beat_ack{core.state().master->round, lsn{6}, lsn{0}});
  }
  REQUIRE(write().size() == 2);
  commit_with(2);
  CHECK(write() == record_counts{{2, 1}});
}

TEST_CASE_FIXTURE(
  sparing_master, "spare_slaves: WAIT for one slave leaves the other spare") {
  REQUIRE(write() == record_counts{{2, 1}});
  out = core.slaves_awaited(1, now);
  CHECK(shipped().empty());
}

TEST_CASE("spare_slaves: a kept record that leaves the memory is read at once") {
  auto config = sparing_master::settings();
  config.tail_bytes = 0;
  config.apply_after = 0s;
  auto it = sparing_master{config};
  it.out = it.core.applied_to(lsn{4}, it.now);
  REQUIRE(it.write() == record_counts{{2, 1}});
  it.commit_with(2);
  it.out = it.core.applied_to(lsn{5}, it.now);
  REQUIRE(it.out.reads.size() == 1);
  CHECK(it.out.reads[0].to == replica_id{3});
  CHECK(it.out.reads[0].first == lsn{5});
}

TEST_CASE("spare_slaves: without a delay, all slaves get each write") {
  auto it = sparing_master{sparing_master::settings(0ms)};
  CHECK(it.write() == record_counts{{2, 1}, {3, 1}});
}

} // namespace troupe::storage::test
