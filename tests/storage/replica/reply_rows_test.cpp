#include "storage/replica/full_disk.hpp"
#include "storage/replica/long_job.hpp"
#include "storage/replica/reply_rows.hpp"
#include "tests/storage/replica/replica_fixture.hpp"
#include "tests/support/source_path.hpp"

#include <cstddef>
#include <cstdint>
#include <fstream>
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::storage;
using namespace troupe::storage::test;
using namespace std::chrono_literals;

namespace {

struct replying_master : replica_fixture {
  static replica_config with_little_room() {
    auto result = self();
    result.dedup.replies = {.client_bytes_max = 250, .bytes_max = 500};
    return result;
  }

  replying_master() : replica_fixture{0, with_little_room()} { rule(); }

  write_request with_reply(std::uint64_t number, std::size_t bytes) {
    auto result = some_write(number);
    result.what = command{"put k " + std::string(bytes, 'r')};
    return result;
  }

  /// Commits and applies all records. Returns the size of the first reply.
  std::size_t settle() {
    sync();
    acked(2, end_of(*this).seq.value());
    const auto result = out.answers.empty() ? 0 : out.answers[0].reply.size();
    REQUIRE(out.apply);
    REQUIRE(!store.apply(*out.apply));
    out = core.applied_to(out.apply->last().seq, now);
    return result;
  }

  std::size_t execute(const write_request& x) {
    out = core.write(x, now);
    return settle();
  }

  std::size_t repeat(const write_request& x) {
    out = core.write(x, now);
    CHECK(out.append.empty());
    return out.answers.at(0).reply.size();
  }

  std::optional<row> row_of(std::uint64_t number) {
    return store.get({slot{0}, space::app}, reply_row_key(some_write(number).request));
  }
};

} // namespace

TEST_CASE_FIXTURE(
  replying_master, "reply rows: all replies of a burst are kept in bounded memory") {
  for (const auto client_count : {1U, 40U}) {
    auto all = std::vector<write_request>{};
    for (auto i = 1U; i <= 40; ++i) {
      all.push_back(with_reply(i, 100 + i));
      all.back().request.client.connection = client_count + i % client_count;
      out = core.write(all.back(), now);
    }
    settle();
    CHECK(core.state().dedup.reply_bytes() <= (client_count == 1 ? 250 : 500));
    for (const auto& x : all)
      CHECK(repeat(x) == 100 + x.request.number);
  }
}

TEST_CASE_FIXTURE(
  replying_master, "reply rows: a confirmed reply makes room for the next") {
  for (auto i = 1U; i <= 5; ++i) {
    auto x = with_reply(i, 200);
    x.answered_below = i;
    execute(x);
    CHECK(!row_of(i));
  }
}

TEST_CASE_FIXTURE(
  replying_master, "reply rows: the reply of a worker is kept, and expires") {
  auto x = some_write(1);
  x.what = command{"slow k " + std::string(3'000, 'r')};
  x.wall_ms = 7;
  const auto job = core.write(x, now).jobs.at(0);
  out = core.job_ended(*job, run_long_job(*job, commands, store, {}), now);
  CHECK(settle() == 3'000);
  CHECK(repeat(x) == 3'000);
  CHECK(row_of(1).value().expire_at_ms == 900'007);
}

TEST_CASE_FIXTURE(
  replying_master, "reply rows: a row is deleted when nobody can ask for it") {
  execute(with_reply(1, 300));
  auto second = with_reply(2, 300);
  second.answered_below = 2;
  execute(second);
  auto is_open = true;
  SUBCASE("the client has confirmed one") {}
  SUBCASE("the client has gone") {
    is_open = false;
    out = core.sessions_closed({second.request.client.node, incarnation{1}, 2, {}}, now);
    settle();
  }
  tick();
  settle();
  CHECK(!row_of(1));
  CHECK(row_of(2).has_value() == is_open);
}

TEST_CASE_FIXTURE(replying_master, "reply rows: a full disk does not refuse the row") {
  execute(with_reply(1, 300));
  auto x = some_write(2);
  x.what = command{"get k"};
  out = core.write(x, now);
  CHECK(only_deletes(write_in(*out.append.at(0)).value().copy().effects));
  CHECK(settle() == 300);
  CHECK(row_of(2));
}

TEST_CASE_FIXTURE(
  replying_master, "reply rows: the stored sample is loaded from the disk") {
  auto file = std::ifstream{troupe::test::source_path("tests/data/reply-row.txt")};
  auto key = std::string{};
  auto mark = std::string{};
  REQUIRE(std::getline(std::getline(file, key), mark));
  auto x = some_write(2);
  x.what = conditional_write{{}, {}, mark + "\r\n", {}};
  execute(x);
  rows.cold = true;
  out = core.write(x, now);
  CHECK(out.answers.empty());
  const auto load = out.loads.at(0);
  CHECK(load.rows.at(0) == row_place{{slot{0}, space::app}, key});
  out = core.rows_loaded({{load, {row{0, 4, 1, "popped"}}}}, now);
  CHECK(out.answers.at(0).reply == "popped");
}
