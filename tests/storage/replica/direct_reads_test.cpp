#include "actors/base/metrics.hpp"
#include "actors/engine/node_clock.hpp"
#include "storage/model/families.hpp"
#include "storage/replica/direct_reads.hpp"
#include "tests/storage/replica/replica_fixture.hpp"

#include <array>
#include <atomic>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace troupe::storage::test {
namespace {

using actors::wall_trust;

replica_config with_row_bytes(std::size_t bytes_max) {
  auto result = replica_fixture::self();
  result.row_bytes_max = bytes_max;
  return result;
}

/// A master whose rows "a" and "b" are "1".
struct read_master : replica_fixture {
  replica_reader reader{nullptr};
  counter reads;
  std::uint64_t write_count = 0;

  explicit read_master(const replica_config& as = self()) : replica_fixture{0, as} {
    rule();
    write_both("1");
    commit();
  }

  void publish() { reader.publish(core.state(), wall_trust::alone, &reads); }

  void write_effects(std::vector<effect> effects) {
    auto x = some_write(++write_count);
    x.answered_below = write_count;
    std::get<conditional_write>(x.what).effects = std::move(effects);
    out = core.write(std::move(x), now);
    publish();
  }

  void write_both(const std::string& value) {
    write_effects({{"a", row{1, 0, 0, value}}, {"b", row{1, 0, 0, value}}});
  }

  /// Commits and applies everything.
  void commit() {
    sync();
    acked(2, end_of(*this).seq.value());
    publish();
    REQUIRE(out.apply);
    REQUIRE(!store.apply(*out.apply));
    out = core.applied_to(out.apply->last().seq, now);
    publish();
  }

  /// Returns the value, "none" if there is no such row, and "ask" if a message is needed.
  std::string value_of(
    std::string_view key, slot_space in = slot{0}, const read_terms& terms = {},
    wall_trust trust = wall_trust::trusted) {
    auto batch = read_batch{now, trust};
    auto view = direct_rows{batch, {&reader, in, key}, terms};
    if (!view.is_open())
      return "ask";
    const auto found = view.get(in, key);
    if (!view.finish())
      return "ask";
    return found ? found->bytes : "none";
  }
};

TEST_CASE_FIXTURE(read_master, "direct_reads: only committed rows are shown") {
  CHECK(value_of("a") == "1");
  write_effects({{"a", std::nullopt}});
  CHECK(value_of("a") == "ask");
  CHECK(value_of("b") == "1");
  commit();
  CHECK(value_of("a") == "none");
  CHECK(reads.value() == 3);
}

TEST_CASE_FIXTURE(read_master, "direct_reads: only the replica reads its store") {
  const auto looks = rows.looks;
  CHECK(value_of("k") == "ask");
  CHECK(rows.looks == looks);
  out = core.read(some_read(read_level::lease), now);
  CHECK(value_of("k") == "none");
}

TEST_CASE_FIXTURE(read_master, "direct_reads: anything unusual needs a message") {
  REQUIRE(value_of("a") == "1");
  SUBCASE("the lease, less the drift, has ended") { now += 450ms; }
  SUBCASE("the master has asked another replica to take over") {
    out = core.transfer_to(replica_id{2}, now);
    REQUIRE(sent<transfer_now>().size() == 1);
    publish();
  }
  SUBCASE("there is another master") {
    hear(2, 3, beat{});
    publish();
  }
  SUBCASE("the replica has ended") { reader.close(); }
  CHECK(value_of("a") == "ask");
}

TEST_CASE_FIXTURE(read_master, "direct_reads: terms and the clock are checked") {
  const auto end = end_of(*this);
  CHECK(value_of("a", slot{0}, {read_level::master}) == "ask");
  CHECK(value_of("a", slot{0}, {read_level::session, end}) == "1");
  CHECK(value_of("a", slot{0}, {read_level::session, {end.at, end.seq.next()}}) == "ask");
  CHECK(value_of("a", slot{0}, {read_level::session, {epoch{1}, end.seq}}) == "ask");
  CHECK(value_of("a", slot{0}, {}, wall_trust::comparing) == "ask");
  CHECK(value_of("a", slot{0}, {}, wall_trust::alone) == "1");
}

TEST_CASE_FIXTURE(read_master, "direct_reads: a family that has ended shows no row") {
  const auto fields = slot_space{slot{0}, space::fields};
  write_effects({{"familyid1", row{0, 0, 0, "v"}, space::fields}});
  commit();
  CHECK(value_of("familyid1", fields) == "v");
  write_effects({end_of_family("familyid")});
  commit();
  CHECK(value_of("familyid1", fields) == "ask");
}

TEST_CASE_FIXTURE(read_master, "direct_reads: a prefetched row is not copied") {
  auto wanted = std::array<wanted_row, 3>{
    {{&reader, slot{0}, "a"}, {nullptr, slot{0}, "a"}, {&reader, slot{0}, "b"}}};
  auto batch = read_batch{now, wall_trust::trusted};
  batch.prefetch(wanted);
  auto copies = row_copies{};
  const auto view = direct_rows{batch, wanted[0], {}};
  REQUIRE(view.is_open());
  CHECK(view.read(slot{0}, wanted[0].key, copies)->bytes == "1");
  CHECK(view.read(slot{0}, wanted[2].key, copies)->bytes == "1");
  CHECK(copies.empty());
  CHECK(!direct_rows{batch, wanted[1], {}}.is_open());
}

TEST_CASE_FIXTURE(read_master, "direct_reads: announcing an absent row is no read") {
  auto batch = read_batch{now, wall_trust::trusted};
  auto view = direct_rows{batch, {&reader, slot{0}, "a"}, {}};
  REQUIRE(view.is_open());
  auto suffixes = std::vector<std::string_view>(2 * announced_rows_max, "bsent");
  suffixes.front() = "";
  view.prefetch(slot{0}, "a", suffixes);
  CHECK(view.finish());
}

TEST_CASE_FIXTURE(read_master, "direct_reads: a read shows all of a write or nothing") {
  auto batch = read_batch{now, wall_trust::trusted};
  auto view = direct_rows{batch, {&reader, slot{0}, "a"}, {}};
  auto copies = row_copies{};
  const auto first = view.read(slot{0}, "a", copies);
  write_both("2");
  commit();
  SUBCASE("if the write is in the table") {}
  SUBCASE("if its row was dropped, and read from the store") {
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): no event does only this.
    auto& table = const_cast<row_table&>(core.state().master->rows);
    table.forget({slot{0}, slot{0}});
    REQUIRE(table.fetch(slot{0}, "b") != nullptr);
  }
  SUBCASE("if the mastership has ended") {
    hear(2, 3, beat{});
    publish();
  }
  static_cast<void>(view.read(slot{0}, "b", copies));
  CHECK(!view.finish());
  CHECK(first->bytes == "1");
}

/// What the threads of the next test share.
struct read_race {
  const replica_reader* reader = nullptr;
  time_point now;
  std::atomic<std::uint64_t> answered{1}; ///< The value of the last committed write.
  std::atomic<bool> ends{false};
  std::atomic<std::uint64_t> right_count{0};
  std::atomic<std::uint64_t> wrong_count{0};

  void read() {
    while (!ends) {
      const auto at_least = answered.load();
      auto wanted
        = std::array<wanted_row, 2>{{{reader, slot{0}, "a"}, {reader, slot{0}, "b"}}};
      auto batch = read_batch{now, wall_trust::trusted};
      batch.prefetch(wanted);
      auto view = direct_rows{batch, wanted[0], {}};
      if (!view.is_open())
        continue;
      const auto a = view.get(slot{0}, wanted[0].key);
      const auto b = view.get(slot{0}, wanted[1].key);
      if (!view.finish())
        continue;
      const auto is_right = a && a == b && std::stoull(a->bytes) >= at_least;
      (is_right ? right_count : wrong_count).fetch_add(1, std::memory_order_relaxed);
    }
  }
};

TEST_CASE("direct_reads: other threads see each committed write, and as a whole") {
  auto master = read_master{with_row_bytes(2'000)};
  auto race = read_race{&master.reader, master.now};
  auto readers = std::vector<std::thread>{};
  for (auto i = 0; i < 2; ++i)
    readers.emplace_back([&race] { race.read(); });
  for (auto i = std::uint64_t{2};
       i < 2'000 || (race.right_count < 1'000 && race.wrong_count == 0); ++i) {
    master.write_effects({{std::to_string(i % 100), row{1, 0, 0, "takes room"}}});
    master.write_both(std::to_string(i));
    master.commit();
    race.answered = i;
    if (i % 100 == 0)
      master.reader.withdraw();
  }
  master.hear(2, 3, beat{}); // Ends the mastership under the readers.
  master.publish();
  race.ends = true;
  for (auto& each : readers)
    each.join();
  CHECK(race.wrong_count == 0);
  CHECK(master.reads.value() == race.right_count);
}

} // namespace
} // namespace troupe::storage::test
