// When a master lets writes wait for others.

#include "tests/storage/replica/replica_fixture.hpp"

#include <doctest/doctest.h>

namespace troupe::storage::test {

namespace {

/// Replica 2 is subscribed. Record 4 is a write that is on its way to it.
struct gathering_master : replica_fixture {
  static replica_config settings() {
    auto result = self();
    result.group_delay_max = 2ms;
    result.batch_bytes = 1'000;
    return result;
  }

  gathering_master() : replica_fixture{0, settings()} {
    rule();
    hear(
      2, 2,
      subscribe{8, end_of(*this), {{epoch{1}, lsn{1}}, {epoch{2}, lsn{3}}}, 1'000'000});
    out = core.write(some_write(1), now);
  }

  /// Returns how many records the last output lets go.
  std::size_t released_count() const {
    const auto ships = sent<ship>();
    CHECK(ships.empty() == out.append_may_wait);
    return ships.empty() ? 0 : ships.at(0).records.size();
  }
};

/// Clients whose writes take 1 ms to commit.
struct returning_clients : gathering_master {
  /// Returns how many records the last of these writes lets go.
  std::size_t write(std::size_t count) {
    for (; count > 0; --count)
      out = core.write(some_write(++write_count), now);
    return released_count();
  }

  void commit() {
    now += 1ms;
    const auto last = core.state().master->group.released;
    hear(2, 2, beat_ack{1, last, lsn{0}});
    out = core.synced_to(0, last, now);
    acked(2, last.value());
  }

  /// Three clients have just got their answers, and nothing is gathered.
  returning_clients() {
    write(3);
    commit();
    REQUIRE(out.append_may_wait);
    now += 1ms;
    tick();
    REQUIRE(released_count() == 3);
    commit();
  }

  std::uint64_t write_count = 1;
};

} // namespace

TEST_CASE_FIXTURE(returning_clients, "group_commit: clients that return share a commit") {
  for (auto round = 0; round < 100; ++round) {
    now += 200us;
    REQUIRE(write(2) == 0);
    REQUIRE(write(1) == 3);
    commit();
  }
}

TEST_CASE_FIXTURE(
  returning_clients, "group_commit: they are awaited for one commit's time") {
  const auto due = now + 1ms;
  now += 200us;
  CHECK(write(2) == 0);
  REQUIRE(out.wake_at == due);
  now = due;
  tick();
  CHECK(released_count() == 2);
}

TEST_CASE_FIXTURE(returning_clients, "group_commit: a late timer is made up for") {
  REQUIRE(write(2) == 0);
  now += 10ms;
  tick();
  auto unhindered_count = 0;
  for (; unhindered_count < 100; ++unhindered_count) {
    write(2);
    commit();
    if (out.append_may_wait)
      break;
  }
  CHECK(unhindered_count == 64);
}

TEST_CASE_FIXTURE(returning_clients, "group_commit: they are not awaited after a pause") {
  now += 1ms;
  CHECK(write(1) == 1);
}

TEST_CASE_FIXTURE(
  returning_clients, "group_commit: a steady stream seldom waits in vain") {
  REQUIRE(write(3) == 3);
  auto wait_count = 0;
  for (auto round = 0; round < 200; ++round) {
    write(4);
    commit();
    wait_count += out.append_may_wait ? 1 : 0;
    while (out.append_may_wait) {
      now += 250us;
      write(1);
    }
  }
  CHECK(wait_count > 5); // It notices when the clients change.
  CHECK(wait_count < 15);
}

// Committed records may leave the memory, where a group is measured.
TEST_CASE_FIXTURE(returning_clients, "group_commit: a committed record is not held") {
  REQUIRE(write(3) == 3);
  REQUIRE(write(1) == 0);
  now += 1ms;
  sync();
  acked(2, end_of(*this).seq.value()); // It has got the last one from the disk.
  REQUIRE(core.state().commit == end_of(*this).seq);
  CHECK(core.state().master->group.released == end_of(*this).seq);
}

TEST_CASE_FIXTURE(gathering_master, "group_commit: a lone write does not wait") {
  CHECK(released_count() == 1);
  sync();
  acked(2, 4);
  out = core.write(some_write(2), now);
  CHECK(released_count() == 1);
}

TEST_CASE_FIXTURE(gathering_master, "group_commit: writes wait for the commit before") {
  for (std::uint64_t i = 2; i <= 4; ++i) {
    out = core.write(some_write(i), now);
    CHECK(released_count() == 0);
  }
  out = core.synced_to(0, lsn{4}, now);
  CHECK(released_count() == 0);
  acked(2, 4);
  CHECK(released_count() == 3);
}

TEST_CASE_FIXTURE(gathering_master, "group_commit: no write waits longer than allowed") {
  out = core.write(some_write(2), now);
  const auto due = now + 2ms;
  now += 1ms;
  out = core.write(some_write(3), now);
  CHECK(out.wake_at == due);
  now = due;
  tick();
  CHECK(released_count() == 2);
  CHECK(out.wake_at > due + 2ms);
}

TEST_CASE_FIXTURE(
  gathering_master, "group_commit: a write that needs no commit goes on") {
  out = core.write(some_write(2), now);
  auto weak = some_write(3);
  weak.mode = ack_mode::async;
  out = core.write(weak, now);
  CHECK(released_count() == 2);
}

TEST_CASE_FIXTURE(gathering_master, "group_commit: a full batch goes on") {
  auto large = some_write(2);
  large.what
    = conditional_write{{}, {{"k", row{1, 0, 0, std::string(1'000, 'v')}}}, "", ""};
  out = core.write(large, now);
  CHECK(released_count() == 1);
}

TEST_CASE_FIXTURE(gathering_master, "group_commit: nothing waits after the mastership") {
  out = core.write(some_write(2), now);
  REQUIRE(out.append_may_wait);
  hear(3, 3, stale{});
  CHECK(!out.append_may_wait);
}

} // namespace troupe::storage::test
