#include "storage/replica/long_job.hpp"
#include "tests/storage/replica/replica_fixture.hpp"

#include <cstdint>
#include <string>

#include <doctest/doctest.h>

namespace troupe::storage::test {

namespace {

struct ordering_master : replica_fixture {
  ordering_master() { rule(); }

  /// Returns whether the master has executed it.
  bool put(std::uint64_t number, std::uint64_t after, slot in = slot{0}) {
    auto x = some_write(number);
    x.what = command{"put k " + std::to_string(number)};
    x.in = in;
    x.after = after;
    out = core.write(x, now);
    return !out.append.empty();
  }

  void
  get(std::uint64_t number, std::uint64_t after, std::uint32_t logged_bytes_max = 100) {
    auto x = some_read(read_level::lease);
    x.order = read_order{some_write(number).request, 0, after, logged_bytes_max};
    out = core.read(x, now);
  }

  void apply_all() {
    sync();
    acked(2, end_of(*this).seq.value());
    REQUIRE(out.apply);
    REQUIRE(!store.apply(*out.apply));
    out = core.applied_to(out.apply->last().seq, now);
  }
};

} // namespace

TEST_CASE_FIXTURE(ordering_master, "order: a request runs only behind its predecessor") {
  CHECK(!put(2, 1));
  CHECK(out.answers.at(0).status == answer_status::busy);
  get(0, 1);
  CHECK(out.answers.at(0).status == answer_status::busy);
  CHECK(put(1, 0));
  CHECK(put(2, 1));
  apply_all();
  CHECK(put(3, 2));
}

TEST_CASE_FIXTURE(
  ordering_master, "order: a late write does not run behind a later one of its slot") {
  CHECK(put(5, 0));
  CHECK(!put(1, 0));
  CHECK(put(2, 0, slot{1}));
  apply_all();
  CHECK(!put(1, 0));
  CHECK(out.answers.at(0).status == answer_status::answered);
  CHECK(put(3, 0, slot{1}));
}

TEST_CASE_FIXTURE(
  ordering_master, "order: the retry of a read does not see the write behind it") {
  CHECK(put(1, 0));
  get(2, 1);
  CHECK(put(3, 2));
  apply_all();
  get(2, 0);
  CHECK(out.answers.at(0).reply == "1");
}

TEST_CASE_FIXTURE(
  ordering_master, "order: no write runs behind a reply that is too large for the log") {
  get(1, 0, 3);
  CHECK(out.append.empty());
  CHECK(out.reads_taken);
  CHECK(!put(2, 1));
}

TEST_CASE_FIXTURE(
  ordering_master,
  "order: the result of a worker is dropped if it lacks its predecessor") {
  auto x = some_write(1);
  x.what = command{"slow k v"};
  x.after = 0;
  auto job = *core.write(x, now).jobs.at(0);
  std::get<write_request>(job.what).after = 7;
  CHECK(core.job_ended(job, run_long_job(job, commands, store, {}), now).append.empty());
}

TEST_CASE_FIXTURE(
  ordering_master, "order: a write that has waited sees the time of its execution") {
  auto x = some_write(1);
  x.what = command{"expire k old"};
  out = core.write(x, now);
  x = some_write(2);
  x.what = command{"append k new"};
  x.stamped_at = now - 1s;
  out = core.write(x, now);
  apply_all();
  CHECK(store.get(slot{0}, "k").value().bytes == "new");
}

} // namespace troupe::storage::test
