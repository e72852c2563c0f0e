// What replicas take when disks are nearly full.

#include "storage/model/evaluator.hpp"
#include "storage/replica/full_disk.hpp"
#include "tests/storage/replica/replica_fixture.hpp"

#include <doctest/doctest.h>

namespace troupe::storage::test {
namespace {

struct full_disk_fixture : replica_fixture {
  using replica_fixture::replica_fixture;

  std::uint64_t write_count = 0;

  void slave_has(std::uint64_t slave, disk_level level) {
    auto ack = beat_ack{};
    ack.round = core.state().master->round;
    ack.disk = level;
    hear(slave, 2, ack);
  }

  /// Returns `ok` if the write is appended.
  answer_status change(std::optional<row> value, const std::string& key = "k") {
    auto request = some_write(++write_count);
    std::get<conditional_write>(request.what).effects = {{key, std::move(value)}};
    out = core.write(request, now);
    return out.append.empty() ? out.answers.at(0).status : answer_status::ok;
  }

  answer_status set(const std::string& bytes) { return change(row{1, 0, 0, bytes}); }
};

TEST_CASE_FIXTURE(full_disk_fixture, "full disk: a write needs room on a majority") {
  rule();
  slave_has(3, disk_level::exhausted);
  CHECK(set("a") == answer_status::ok);
  slave_has(2, disk_level::low);
  CHECK(set("ab") == answer_status::disk_full);
  slave_has(3, disk_level::ample);
  CHECK(set("ab") == answer_status::ok);
}

TEST_CASE_FIXTURE(
  full_disk_fixture, "full disk: the room of a silent slave does not count") {
  rule();
  for (auto i = 0; i < 12; ++i) {
    now += 100ms;
    tick();
    slave_has(2, disk_level::low);
  }
  CHECK(set("a") == answer_status::disk_full);
}

TEST_CASE_FIXTURE(full_disk_fixture, "full disk: what adds nothing goes on") {
  rule();
  REQUIRE(set("long") == answer_status::ok);
  out = core.disk_is(disk_level::low, now);
  slave_has(2, disk_level::low);
  CHECK(change(row{1, 0, 0, "v"}, "new") == answer_status::disk_full);
  CHECK(set("same") == answer_status::disk_full);
  CHECK(change(row{1, 0, 99, "long"}) == answer_status::ok);
  CHECK(set("few") == answer_status::ok);
  out = core.disk_is(disk_level::exhausted, now);
  slave_has(2, disk_level::exhausted);
  CHECK(change(row{1, 0, 99, "few"}) == answer_status::disk_full);
  CHECK(change(std::nullopt) == answer_status::ok);
}

TEST_CASE_FIXTURE(
  full_disk_fixture, "full disk: a removal is marked once any disk is short") {
  const auto is_marked = [&](std::size_t bytes) {
    REQUIRE(set(std::string(bytes, 'x')) == answer_status::ok);
    return out.append[0]->get_if<write_record>()->effects.back() == removal_mark();
  };
  rule();
  CHECK(!is_marked(30'000));
  slave_has(3, disk_level::low);
  CHECK(!is_marked(20'000)); // It would write much.
  CHECK(is_marked(1'000));
  auto slave = full_disk_fixture{};
  slave.out = slave.core.disk_is(disk_level::exhausted, now);
  CHECK(has_room_for(slave.core.state(), *out.append[0]));
  CHECK(!is_marked(2'000));
  slave_has(3, disk_level::ample);
  CHECK(!is_marked(1'000));
}

TEST_CASE_FIXTURE(full_disk_fixture, "full disk: a sweep may note how far it has come") {
  rule();
  out = core.disk_is(disk_level::exhausted, now);
  slave_has(2, disk_level::exhausted);
  auto request = some_write(++write_count);
  auto& changes = std::get<conditional_write>(request.what).effects;
  changes = {{"swept", row{0, 0, 0, "8 bytes."}, space::app}};
  for (auto i = 0; i < 100; ++i)
    changes.push_back({"row-" + std::to_string(i), std::nullopt, space::app});
  out = core.write(request, now);
  REQUIRE(out.append.size() == 1);
  CHECK(has_room_for(core.state(), *out.append[0])); // As a slave decides.
}

TEST_CASE("full disk: a patch that only removes a part of a row is a delete") {
  auto config = replica_fixture::self();
  config.format_at_founding = true;
  auto master = full_disk_fixture{0, config};
  master.rule();
  for (const auto slave : {2U, 3U}) {
    const auto& log = master.core.state().log;
    master.hear(
      slave, 2, subscribe{1, log.end(), log.history().tail_from(lsn{1}), 1'000'000, 3});
  }
  master.now += 100ms;
  master.tick();
  REQUIRE(master.core.state().config().format == 3);
  const auto kept = std::string(40, 'k');
  REQUIRE(master.set("gone" + kept) == answer_status::ok);
  master.out = master.core.disk_is(disk_level::exhausted, master.now);
  master.slave_has(2, disk_level::exhausted);
  const auto is_taken = [&](const row& next) {
    auto request = master.some_write(++master.write_count);
    request.what
      = conditional_write{{{"k", has_bytes{"gone" + kept}}}, {{"k", next}}, "", ""};
    master.out = master.core.write(request, master.now);
    return !master.out.append.empty();
  };
  CHECK(!is_taken({1, 0, 99, "gone" + kept}));
  CHECK(!is_taken({1, 0, 0, "anew" + kept}));
  REQUIRE(is_taken({1, 0, 0, kept}));
  CHECK(has_room_for(master.core.state(), *master.out.append[0])); // As a slave decides.
}

TEST_CASE_FIXTURE(
  full_disk_fixture, "full disk: a master without room lets clients retry") {
  rule();
  out = core.disk_is(disk_level::exhausted, now);
  CHECK(set("a") == answer_status::busy);
}

TEST_CASE_FIXTURE(
  full_disk_fixture, "full disk: a slave stops before data, and goes on") {
  const auto record_of = [](std::uint64_t seq, std::optional<row> value) {
    auto write = write_record{};
    write.effects = {{"k", std::move(value)}};
    return make_record(2, seq, std::move(write));
  };
  const auto both = ship{
    0,
    end_of(*this),
    {record_of(3, std::nullopt), record_of(4, row{1, 0, 0, "v"})},
    lsn{4}};
  out = core.disk_is(disk_level::exhausted, now);
  hear(2, 2, both);
  CHECK(out.append.size() == 1);
  CHECK(core.state().commit == lsn{3});
  sync();
  CHECK(sent<ship_ack>().at(0).acked == lsn{3});
  CHECK(sent<ship_ack>().at(0).credit_bytes == 0);
  out = core.disk_is(disk_level::low, now);
  CHECK(sent<ship_ack>().at(0).credit_bytes > 0);
  hear(2, 2, both);
  CHECK(end_of(*this).seq == lsn{4});
}

TEST_CASE_FIXTURE(
  full_disk_fixture, "full disk: a slave still takes a little that is not committed") {
  const auto committed = end_of(*this).seq;
  out = core.disk_is(disk_level::exhausted, now);
  SUBCASE("so that a delete behind it can commit") {
    auto removal = write_record{};
    removal.effects = {{"k", std::nullopt}};
    hear(
      2, 2,
      ship{0, end_of(*this), {make_write(2, 3), make_record(2, 4, removal)}, committed});
    sync();
    CHECK(sent<ship_ack>().at(0).acked == lsn{4});
  }
  SUBCASE("until it has taken 1 MiB") {
    const auto offer = [&] {
      const auto end = end_of(*this);
      const auto large
        = make_write(2, end.seq.value() + 1, "k", std::string(300'000, 'x'));
      hear(2, 2, ship{0, end, {large}, committed});
    };
    for (auto i = 0; i < 6; ++i) {
      offer();
      out = core.disk_is(disk_level::exhausted, now); // This is no news.
    }
    CHECK(end_of(*this).seq == lsn{6});
    out = core.disk_is(disk_level::low, now);
    out = core.disk_is(disk_level::exhausted, now);
    offer();
    CHECK(end_of(*this).seq == lsn{7});
  }
  SUBCASE("but nothing that is committed without it") {
    hear(2, 2, ship{0, end_of(*this), {make_write(2, 3)}, lsn{3}});
    CHECK(end_of(*this).seq == committed);
  }
}

} // namespace
} // namespace troupe::storage::test
