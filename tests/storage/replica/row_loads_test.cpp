// Requests for rows that are only on disk.

#include "storage/replica/grace_periods.hpp"
#include "tests/storage/replica/data_samples.hpp"
#include "tests/storage/replica/replica_fixture.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::storage;
using namespace troupe::storage::test;
using namespace std::chrono_literals;

namespace {

std::vector<row_place> places(const std::vector<std::string>& keys) {
  auto result = std::vector<row_place>{};
  for (const auto& key : keys)
    result.push_back({slot{0}, key});
  return result;
}

/// A master whose store has its rows on disk only.
struct cold_fixture : replica_fixture {
  cold_fixture() {
    rule();
    rows.cold = true;
  }

  write_request append(std::uint64_t number, const std::string& text) {
    auto result = some_write(number);
    result.what = command{"append k " + text};
    return result;
  }

  read_request read_of(std::uint64_t from, const std::string& keys, slot in = slot{0}) {
    auto result = some_read(read_level::lease);
    result.from = ticket{from};
    result.in = in;
    result.what = command{"get " + keys};
    return result;
  }

  /// The host has loaded what the output has asked for.
  void loaded(const row_load& asked, const std::string& value) {
    out = core.rows_loaded(
      {{asked, std::vector{asked.rows.size(), std::optional{row{1, 0, 0, value}}}}}, now);
  }

  const answer* find(std::uint64_t from) const {
    const auto found = std::ranges::find(out.answers, ticket{from}, &answer::to);
    return found == out.answers.end() ? nullptr : &*found;
  }
};

} // namespace

TEST_CASE_FIXTURE(cold_fixture, "row_loads: requests for a slot wait in their order") {
  out = core.ask({append(1, "b"), read_of(2, "k"), append(3, "c")}, now);
  CHECK(out.append.empty());
  CHECK(!out.reads_taken);
  REQUIRE(out.loads.size() == 1);
  CHECK(out.loads[0].rows == places({"k"}));
  loaded(out.loads[0], "a");
  CHECK(out.loads.empty()); // The row is in memory since the first write.
  CHECK(out.append.size() == 2);
  sync();
  acked(2, 5);
  REQUIRE(find(1));
  CHECK(find(1)->reply == "ab");
  CHECK(find(3)->reply == "abc");
  out = core.confirm_reads(now);
  REQUIRE(find(2));
  CHECK(find(2)->reply == "ab");
}

TEST_CASE_FIXTURE(cold_fixture, "row_loads: a cold row is looked for and loaded once") {
  rows.looks = 0;
  out = core.read(read_of(1, "a b c"), now);
  CHECK(rows.looks == 1);
  loaded(out.loads.at(0), "x");
  out = core.read(read_of(2, "a b c"), now);
  CHECK(out.reads_taken);
  CHECK(rows.looks == 1);
}

TEST_CASE_FIXTURE(
  cold_fixture, "row_loads: while most keys are cold, few are looked for") {
  auto number = std::uint16_t{0};
  const auto looks_for_reads = [&](int count) {
    rows.looks = 0;
    for (; count > 0; --count) {
      ++number;
      out = core.read(read_of(number, "k", slot{number}), now);
    }
    return rows.looks;
  };
  CHECK(looks_for_reads(168) == 18);
  rows.cold = false;
  static_cast<void>(looks_for_reads(160));
  CHECK(looks_for_reads(50) == 50);
}

TEST_CASE_FIXTURE(cold_fixture, "row_loads: a blind write does not use the store") {
  rows.looks = 0;
  out = core.write(some_write(1), now);
  CHECK(out.append.size() == 1);
  CHECK(rows.looks == 0);
}

TEST_CASE("row_loads: loaded rows last until the request ends, even without room") {
  auto config = replica_fixture::self();
  config.row_bytes_max = 0;
  auto x = replica_fixture{0, config};
  x.rule();
  x.rows.cold = true;
  auto read = x.some_read(read_level::lease);
  read.what = command{"get a b"};
  x.out = x.core.read(read, x.now);
  for (const auto* value : {"x", "y"})
    x.out = x.core.rows_loaded({{x.out.loads.at(0), {row{1, 0, 0, value}}}}, x.now);
  x.out = x.core.confirm_reads(x.now);
  CHECK(x.out.answers.at(0).reply == "x y");
}

TEST_CASE("row_loads: a master takes no request while a reader keeps too much memory") {
  auto x = replica_fixture{};
  x.rule();
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): no event does only this.
  auto& table = const_cast<row_table&>(x.core.state().master->rows);
  {
    const auto stalled = read_section{};
    table.keep(
      slot{1}, "k", row{1, 1, 0, std::string(row_table::retired_bytes_max, 'x')});
    table.settle();
    x.out = x.core.ask({x.some_write(1), x.some_read(read_level::lease)}, x.now);
    CHECK(std::ranges::count(x.out.answers, answer_status::busy, &answer::status) == 2);
  }
  x.tick();
  CHECK(x.core.write(x.some_write(1), x.now).append.size() == 1);
}

TEST_CASE_FIXTURE(cold_fixture, "row_loads: other slots do not wait") {
  out = core.read(read_of(1, "k"), now);
  CHECK(out.loads.size() == 1);
  rows.cold = false;
  out = core.read(read_of(2, "k", slot{1}), now);
  CHECK(out.reads_taken);
  out = core.read(read_of(3, "k"), now);
  CHECK(!out.reads_taken);
}

TEST_CASE_FIXTURE(cold_fixture, "row_loads: all rows of a command are loaded at once") {
  out = core.read(read_of(1, "a b c"), now);
  REQUIRE(out.loads.size() == 1);
  CHECK(out.loads[0].rows == places({"a", "b", "c"}));
  loaded(out.loads[0], "x");
  out = core.confirm_reads(now);
  REQUIRE(find(1));
  CHECK(find(1)->reply == "x x x");
}

TEST_CASE_FIXTURE(cold_fixture, "row_loads: the host may load a part of the rows") {
  out = core.read(read_of(1, "a b a"), now);
  const auto first = out.loads.at(0);
  CHECK(first.rows == places({"a", "b"}));
  out = core.rows_loaded({{first, {row{1, 0, 0, "x"}}}}, now);
  REQUIRE(out.loads.size() == 1);
  CHECK(out.loads[0].rows == places({"b"}));
  loaded(out.loads[0], "y");
  out = core.confirm_reads(now);
  REQUIRE(find(1));
  CHECK(find(1)->reply == "x y x");
}

TEST_CASE_FIXTURE(cold_fixture, "row_loads: a command that reads many rows is not slow") {
  rows.cold = false;
  auto keys = std::string{"k0"};
  for (auto i = 1; i < 1'001; ++i)
    keys += " k" + std::to_string(i);
  out = core.read(read_of(1, keys), now);
  CHECK(!out.reads_taken);
  CHECK(out.loads.size() == 1);
}

TEST_CASE_FIXTURE(cold_fixture, "row_loads: rows of an earlier mastership are ignored") {
  out = core.read(read_of(1, "k"), now);
  const auto old = out.loads.at(0);
  hear(2, 3, beat{});
  REQUIRE(!core.state().master);
  REQUIRE(find(1));
  CHECK(find(1)->status == answer_status::not_master);
  loaded(old, "old");
  CHECK(out.answers.empty());
}

TEST_CASE_FIXTURE(cold_fixture, "row_loads: only the rows asked for last are used") {
  out = core.read(read_of(1, "k"), now);
  auto other = out.loads.at(0);
  --other.number;
  loaded(other, "old");
  CHECK(!out.reads_taken);
}

TEST_CASE_FIXTURE(cold_fixture, "row_loads: a request can expire while it waits") {
  auto read = read_of(1, "k");
  read.deadline = now + 20ms;
  out = core.read(read, now);
  const auto asked = out.loads.at(0);
  CHECK(out.wake_at <= now + 20ms);
  now += 20ms;
  tick();
  REQUIRE(find(1));
  CHECK(find(1)->status == answer_status::busy);
  loaded(asked, "x");
  out = core.read(read_of(2, "k"), now);
  CHECK(out.reads_taken); // It does not wait behind anything.
}

TEST_CASE_FIXTURE(cold_fixture, "row_loads: a row may expire while it is loaded") {
  out = core.read(read_of(1, "k"), now);
  const auto asked = out.loads.at(0);
  out = core.rows_expired({core.state().applied, {{slot{0}, "k"}}}, now);
  CHECK(out.append.size() == 1);
  sync();
  acked(2, core.state().log.end().seq.value());
  loaded(asked, "x");
  out = core.confirm_reads(now);
  REQUIRE(find(1));
  CHECK(find(1)->reply == "none");
}

TEST_CASE_FIXTURE(cold_fixture, "row_loads: a cold row delays only its own lane") {
  auto other = some_write(2);
  other.what = command{"append j b 2"};
  out = core.ask({append(1, "a 1"), other, append(3, "c 1")}, now);
  REQUIRE(out.loads.size() == 2);
  const auto first = out.loads[0];
  loaded(row_load{out.loads[1]}, "");
  CHECK(out.append.size() == 1);
  loaded(first, "");
  CHECK(out.append.size() == 2);
  CHECK(core.state().master->watched.empty());
}

TEST_CASE("row_loads: a row that another lane has written meanwhile is loaded again") {
  auto config = replica_fixture::self();
  config.row_bytes_max = 0;
  auto x = replica_fixture{0, config};
  x.rule();
  x.rows.cold = true;
  auto write = [&](std::uint64_t number, const std::string& words) {
    auto request = x.some_write(number);
    request.what = command{words};
    x.out = x.core.write(request, x.now);
    return x.out.loads.at(0);
  };
  const auto slow = write(1, "append k a 1");
  const auto fast = write(2, "append k b 2");
  x.out = x.core.rows_loaded({{fast, {std::nullopt}}}, x.now);
  const auto end = x.core.state().log.end().seq;
  x.sync();
  x.acked(2, end.value());
  x.out = x.core.applied_to(end, x.now);
  REQUIRE(x.core.state().master->rows.find(slot{0}, "k") == nullptr);

  x.out = x.core.rows_loaded({{slow, {std::nullopt}}}, x.now);
  CHECK(x.out.append.empty());
  x.out = x.core.rows_loaded({{x.out.loads.at(0), {row{1, 0, 0, "b"}}}}, x.now);
  REQUIRE(x.out.append.size() == 1);
  CHECK(write_in(*x.out.append[0])->reply == "ba");
}

TEST_CASE_FIXTURE(
  cold_fixture, "row_loads: an evaluator's own expiry waits for its rows") {
  auto found = expired_rows{core.state().applied, {{slot{0}, "own"}}};
  found.wall_ms = 5;
  out = core.rows_expired(found, now);
  CHECK(out.append.empty());
  const auto asked = out.loads.at(0);
  CHECK(core.rows_expired(found, now).loads.empty());
  out = core.rows_loaded({{asked, {row{1, 0, 1, "expired"}}}}, now);
  loaded(row_load{out.loads.at(0)}, "");
  REQUIRE(out.append.size() == 1);
  sync();
  acked(2, core.state().log.end().seq.value());
  CHECK(out.answers.empty());
}

TEST_CASE_FIXTURE(replica_fixture, "replica: notes are passed on with their commit") {
  rule();
  auto request = some_write(1);
  request.what = command{"put k v 0 hello"};
  request.mode = ack_mode::async;
  out = core.write(request, now);
  CHECK(out.notes.empty());
  sync();
  CHECK(out.answers.size() == 1);
  CHECK(out.notes.empty());
  acked(2, core.state().log.end().seq.value());
  CHECK(out.notes == std::vector<std::string>{"hello"});
  CHECK(core.state().master->note_bytes == 0);
}

TEST_CASE_FIXTURE(
  cold_fixture,
  "row_loads: a read also loads what the deletion of an expired row needs") {
  auto read = read_of(1, "k");
  read.wall_ms = 1;
  out = core.read(read, now);
  const auto first = out.loads.at(0);
  out = core.rows_loaded({{first, {row{1, 0, 1, "expired"}}}}, now);
  REQUIRE(out.loads.size() == 1);
  CHECK(out.loads[0].rows == places({"deletions"}));
  loaded(out.loads[0], "");
  CHECK(out.loads.empty());
  CHECK(out.append.size() == 1);
}
