// Which formats a shard uses while its nodes run different versions, and how the versions of
// rows continue when slots move.

#include "storage/replica/format_level.hpp"
#include "tests/storage/replica/replica_fixture.hpp"

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::storage;
using namespace troupe::storage::test;
using namespace std::chrono_literals;

namespace {

replica_config of_later_version() {
  auto result = replica_fixture::self();
  result.format_max = 3;
  result.format_after = 100ms;
  return result;
}

/// Replica 1 supports the format levels up to 3, and is the master.
struct formats_fixture : replica_fixture {
  explicit formats_fixture(const replica_config& own = of_later_version())
      : replica_fixture{0, own} {
    rule();
  }

  void subscribes(std::uint64_t from, std::uint32_t format_max) {
    auto x = subscribe{};
    x.end = end_of(*this);
    x.history = {{epoch{1}, lsn{1}}, {epoch{2}, lsn{3}}};
    x.format_max = format_max;
    hear(from, 2, x);
  }

  /// Returns the level in the CONFIG that one of the next beats appends; none if they append
  /// none.
  std::optional<std::uint32_t> next_level() {
    for (auto beats = 0; beats < 3; ++beats) {
      now += 100ms;
      tick();
      const auto appended = out.append;
      hear(2, 2, beat_ack{core.state().master->round, {}, {}}); // Else it steps down.
      if (!appended.empty())
        return std::get<shard_config>(appended.at(0)->payload()).format;
    }
    return std::nullopt;
  }
};

} // namespace

TEST_CASE("replica: a new shard has its level before its first write") {
  auto config = of_later_version();
  config.format_at_founding = true;
  auto master = replica_fixture{0, config};
  master.win();
  for (const auto slave : {2U, 3U}) {
    const auto& log = master.core.state().log;
    master.hear(
      slave, 2, subscribe{1, log.end(), log.history().tail_from(lsn{1}), 1'000'000, 3});
  }
  const auto start = end_of(master).seq;
  master.sync();
  if (!master.out.apply)
    master.acked(2, start.value());
  master.out = master.core.applied_to(start, master.now);
  CHECK(master.core.state().config().format == 3);
}

TEST_CASE("replica: only the first level of a new shard does not wait") {
  auto config = of_later_version();
  config.format_after = 1h;
  config.format_at_founding = true;
  auto master = formats_fixture{config};
  master.subscribes(2, 3);
  CHECK(!master.next_level());
  master.subscribes(3, 2);
  CHECK(master.next_level() == 2U);
  master.sync();
  master.acked(2, 4);
  master.subscribes(3, 3); // An update, which may be taken back.
  CHECK(!master.next_level());
}

TEST_CASE_FIXTURE(
  formats_fixture,
  "replica: the format level rises when all members support a higher one") {
  CHECK(!next_level());
  subscribes(2, 3);
  CHECK(!next_level()); // Nothing is known of replica 3.
  subscribes(3, 1);
  CHECK(!next_level());
  subscribes(3, 2);
  CHECK(next_level() == 2U);
  CHECK(core.state().config().format == 2);
  CHECK(core.state().config().members.size() == 3);
  subscribes(3, 3);
  CHECK(!next_level()); // The last CONFIG is not committed yet.
  sync();
  acked(2, 4);
  CHECK(next_level() == 3U);
}

TEST_CASE_FIXTURE(
  formats_fixture, "replica: an update that is taken back in time leaves the level") {
  subscribes(2, 3);
  subscribes(3, 3);
  now += 100ms;
  tick(); // From now on, the time counts.
  CHECK(out.append.empty());
  subscribes(3, 1);
  CHECK(!next_level());
  subscribes(3, 3);
  now += 100ms;
  tick();
  CHECK(out.append.empty());
  CHECK(next_level() == 3U);
}

TEST_CASE_FIXTURE(
  replica_fixture,
  "replica: a slave of an earlier version leaves the shard to the others") {
  hear(2, 2, beat{1, lsn{0}, lsn{0}});
  CHECK(sent<subscribe>().at(0).format_max == newest_format);
  auto later = core.state().config();
  later.format = newest_format + 1;
  hear(2, 2, ship{1, end_of(*this), {make_record(2, 3, later)}, lsn{0}});
  CHECK(out.append.empty());
  CHECK(core.state().quarantined);
  CHECK(
    std::get<was_quarantined>(out.told.at(0)).why.find("run the later version")
    != std::string::npos);
  CHECK(needs_later_version(std::get<was_quarantined>(out.told.at(0)).why));
}

TEST_CASE("replica: it does not start on a log whose format level it does not support") {
  auto rows = memory_store{};
  const auto commands = word_evaluator{};
  auto core = replica{replica_fixture::self(), rows, &commands};
  auto config = shard_config{};
  config.members = {{replica_id{1}, node_id{uuid{0, 1}}, member_role::voter}};
  config.format = newest_format + 1;
  auto found = recovered{};
  found.tail = {make_record(1, 1, config)};
  found.history.append(found.tail.back()->at);
  found.durable = lsn{1};
  found.hard.at = epoch{1};
  static_cast<void>(core.start(std::move(found), time_point{1h}));
  CHECK(core.state().quarantined);
}

TEST_CASE("replica: the versions of rows continue those of the slot's last owner") {
  auto f = replica_fixture{0, replica_fixture::self(), {{slot{0}, slot{99}}, 1'000}};
  f.rule();
  f.out = f.core.write(f.some_write(1), f.now);
  const auto& write = std::get<write_record>(f.out.append.at(0)->payload());
  CHECK(write.effects.at(0).value->version == 1'004);
}
