#include "actors/base/random.hpp"
#include "storage/model/row_scan.hpp"
#include "storage/replica/scans.hpp"
#include "storage/replica/slave_reads.hpp"
#include "tests/storage/replica/replica_fixture.hpp"

#include <map>
#include <string>

namespace troupe::storage::test {
namespace {

struct scanning_master : replica_fixture {
  explicit scanning_master(slot last = slot{16383})
      : replica_fixture{0, self(), {{slot{0}, last}}} {
    rule();
  }

  void change(slot in, const std::string& key, const std::optional<std::string>& value) {
    auto x = some_write(++number);
    x.answered_below = number;
    x.in = in;
    auto what = effect{key, std::nullopt, space::app};
    if (value)
      what.value = row{0, 0, 0, *value};
    x.what = conditional_write{{}, {what}, "done", "refused"};
    out = core.write(std::move(x), now);
    REQUIRE(out.append.size() == 1);
  }

  /// The store gets nothing before `store_all`.
  void commit() {
    sync();
    acked(2, end_of(*this).seq.value());
    if (out.apply)
      batch = std::move(out.apply);
  }
  void store_all() {
    while (const auto next = std::exchange(batch, std::nullopt)) {
      REQUIRE(!store.apply(*next));
      batch = core.applied_to(next->last().seq, now).apply;
    }
  }

  /// Returns what the host has read, without telling the core.
  answer begin(slot first, const row_scan& what, read_level level = read_level::lease) {
    out = core.read(
      {ticket{++number}, level, first, {}, to_command(what), 0, now + 5s}, now);
    REQUIRE(out.cold_reads.size() == 1);
    auto result = read_as_of(out.cold_reads.front(), nullptr, store);
    out = core.confirm_reads(now);
    CHECK(out.answers.empty());
    return result;
  }

  row_page page_of(slot first, const row_scan& what) {
    out = core.page_read(begin(first, what), now);
    REQUIRE(out.answers.size() == 1);
    return *decode_page(out.answers.front().reply);
  }

  std::uint64_t number = 0;
  std::optional<apply_batch> batch;
};

} // namespace

TEST_CASE("scans: pages show generated changes, whichever of them the store has") {
  for (auto seed = 1U; seed <= 20; ++seed) {
    CAPTURE(seed);
    auto random = random_source{seed};
    auto f = scanning_master{};
    auto model = std::map<scan_place, std::string>{};
    for (auto i = 0; i < 100; ++i) {
      const auto in = slot{static_cast<std::uint16_t>(random.below(3))};
      auto key = std::string{static_cast<char>('o' + random.below(3))};
      key += std::to_string(random.below(6));
      const auto value
        = random.chance(0.4) ? std::nullopt : std::optional{std::to_string(i)};
      f.change(in, key, value);
      f.commit();
      model.erase({in, key});
      if (value && key.starts_with('p'))
        model[{in, key}] = *value;
      if (random.chance(0.1))
        f.store_all();

      auto what = row_scan{.last = slot{2}, .prefix = "p"};
      what.count_max = static_cast<std::uint32_t>(1 + random.below(4));
      auto found = std::map<scan_place, std::string>{};
      for (auto next = std::optional{scan_place{}}; next;) {
        what.from = next->key;
        const auto page = f.page_of(next->in, what);
        REQUIRE(page.rows.size() <= what.count_max);
        for (const auto& x : page.rows)
          REQUIRE(found.emplace(x.at, x.value.bytes).second);
        next = page.next;
      }
      REQUIRE(found == model);
    }
  }
}

TEST_CASE_FIXTURE(
  scanning_master, "scans: a page waits until its changes are committed") {
  change(slot{5}, "k", "v");
  out = core.page_read(begin(slot{0}, {}), now);
  CHECK(out.answers.empty());
  commit();
  REQUIRE(out.answers.size() == 2);
  CHECK(decode_page(out.answers.front().reply)->rows.size() == 1);
}

TEST_CASE_FIXTURE(
  scanning_master, "scans: a page waits for the proof of the mastership") {
  const auto page = begin(slot{0}, {}, read_level::master);
  const auto round = sent<beat>().at(0).round;
  out = core.page_read(page, now);
  CHECK(out.answers.empty());
  hear(3, 2, beat_ack{round, lsn{3}, lsn{3}});
  CHECK(out.answers.size() == 1);
}

TEST_CASE_FIXTURE(scanning_master, "scans: a master that was deposed gives no page") {
  const auto page = begin(slot{0}, {});
  hear(2, 3, stale{});
  CHECK(out.answers.at(0).status == answer_status::not_master);
  CHECK(core.page_read(page, now).answers.empty());
  CHECK(core.state().scan_count == 0);
}

TEST_CASE("scans: a page ends before the first slot of another shard") {
  auto f = scanning_master{slot{9}};
  CHECK(f.page_of(slot{0}, {}).next == scan_place{slot{10}});
  CHECK_FALSE(f.page_of(slot{0}, {.last = slot{9}}).next);
  CHECK(scanning_master{}.page_of(slot{0}, {}).next == scan_place{slot{scan_slots_max}});
}

TEST_CASE_FIXTURE(scanning_master, "scans: the loop copies no more than a page needs") {
  for (auto i = 100; i < 200; ++i)
    change(slot{0}, std::to_string(i), "v");
  const auto what = to_command({.count_max = 3});
  out = core.read({ticket{999}, read_level::lease, slot{0}, {}, what, 0, now + 5s}, now);
  CHECK(out.cold_reads.at(0).scan->unstored.size() == 4);
}

TEST_CASE_FIXTURE(scanning_master, "scans: the loop does not sort very many changes") {
  auto x = some_write(++number);
  x.in = slot{5};
  std::get<conditional_write>(x.what).effects.assign(
    scanned_changes_max + 1, {"k", std::nullopt, space::app});
  out = core.write(std::move(x), now);
  CHECK(page_of(slot{0}, {}).next == scan_place{slot{5}});
  out = core.read(
    {ticket{999}, read_level::lease, slot{5}, {}, to_command({}), 0, now + 5s}, now);
  CHECK(out.answers.at(0).status == answer_status::busy);
}

TEST_CASE_FIXTURE(scanning_master, "scans: too many at once are refused") {
  auto last = answer{};
  for (std::size_t i = 0; i < scans_at_once_max; ++i)
    last = begin(slot{0}, {});
  out = core.read(
    {ticket{999}, read_level::lease, slot{0}, {}, to_command({}), 0, now + 5s}, now);
  CHECK(out.answers.at(0).status == answer_status::busy);
  out = core.page_read(last, now);
  CHECK(page_of(slot{0}, {}).rows.empty());
}

} // namespace troupe::storage::test
