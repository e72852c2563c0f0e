#include "storage/replica/slot_locks.hpp"
#include "tests/storage/replica/replica_fixture.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::storage;
using namespace troupe::storage::test;
using namespace std::chrono_literals;

namespace {

using appended_replies = std::vector<std::string>;

struct locking_master : replica_fixture {
  explicit locking_master(const replica_config& as = self()) : replica_fixture{0, as} {
    rule();
  }

  void send(std::uint64_t number, const std::string& text, slot in = slot{0}) {
    auto x = some_write(number);
    x.in = in;
    x.what = command{text};
    out = core.write(x, now);
    note_job();
  }

  void note_job() {
    if (!out.jobs.empty())
      job = out.jobs.front();
  }

  void commit() {
    sync();
    acked(2, end_of(*this).seq.value());
  }

  void apply() {
    REQUIRE(out.apply);
    REQUIRE(!store.apply(*out.apply));
    out = core.applied_to(out.apply->last().seq, now);
    note_job();
  }

  [[nodiscard]] job_result work(const stopwatch& watch = {}) const {
    REQUIRE(job != nullptr);
    return run_long_job(*job, commands, store, watch);
  }

  void finish() { out = core.job_ended(*job, work(), now); }

  [[nodiscard]] appended_replies appended() const {
    auto result = appended_replies{};
    for (const auto& x : out.append)
      result.emplace_back(write_in(*x).value().reply);
    return result;
  }

  std::shared_ptr<const long_job> job;
};

} // namespace

TEST_CASE_FIXTURE(
  locking_master, "slot locks: a worker sees the writes before its command") {
  send(1, "put k a");
  send(2, "slow k b");
  CHECK(job == nullptr);
  commit();
  apply();
  finish();
  CHECK(appended() == appended_replies{"ab"});
}

TEST_CASE_FIXTURE(locking_master, "slot locks: only its own slot waits, in all lanes") {
  send(1, "slow k a");
  send(2, "append k b 7");
  CHECK(out.append.empty());
  send(3, "put k other", slot{1});
  CHECK(appended() == appended_replies{"other"});
  finish();
  CHECK(appended() == appended_replies{"a", "ab"});
}

TEST_CASE_FIXTURE(locking_master, "slot locks: a repeated write joins the running one") {
  send(1, "slow k a");
  send(1, "slow k a");
  finish();
  CHECK(appended() == appended_replies{"a"});
  CHECK(out.jobs.empty());
  commit();
  CHECK(out.answers.size() == 2);
}

TEST_CASE("slot locks: waiting writes keep their order, and are held only once") {
  auto config = replica_fixture::self();
  config.waiting_count_max = 1;
  auto x = locking_master{config};
  x.send(1, "slow k a");
  x.send(2, "append k b");
  x.send(3, "append k c");
  x.send(2, "append k b");
  CHECK(x.core.state().master->locks.at(slot{0}).waiting.size() == 2);
  x.finish();
  CHECK(x.appended() == appended_replies{"a", "ab", "abc"});
}

TEST_CASE("slot locks: a result is kept although another slot has filled the log") {
  auto config = replica_fixture::self();
  config.uncommitted_bytes_max = 1'000;
  auto x = locking_master{config};
  x.send(1, "slow k a");
  x.send(2, "put k " + std::string(2'000, 'x'), slot{1});
  x.send(3, "put k y", slot{1});
  REQUIRE(x.out.answers.at(0).status == answer_status::busy);
  x.finish();
  CHECK(x.appended() == appended_replies{"a"});
}

TEST_CASE_FIXTURE(locking_master, "slot locks: a repeated read does not run again") {
  auto read = some_read(read_level::session);
  read.what = command{"get slow"};
  out = core.read(read, now);
  note_job();
  now += 600ms;
  out = core.read(read, now);
  CHECK(out.answers.at(0).status == answer_status::busy);
  finish();
  CHECK(out.reads_taken);
  CHECK(out.jobs.empty());
}

TEST_CASE_FIXTURE(locking_master, "slot locks: no row of the slot expires") {
  send(1, "slow k a");
  const auto found = expired_rows{core.state().applied, {{slot{0}, "old"}}};
  CHECK(core.rows_expired(found, now).append.empty());
  finish();
  CHECK(core.rows_expired(found, now).append.size() == 1);
}

TEST_CASE_FIXTURE(locking_master, "slot locks: a lost mastership discards the result") {
  send(1, "slow k a");
  const auto done = work();
  hear(3, 3, stale{});
  CHECK(out.answers.at(0).status == answer_status::not_master);
  CHECK(work().done.reply == "stopped");
  CHECK(core.job_ended(*job, done, now).append.empty());
}

TEST_CASE_FIXTURE(locking_master, "slot locks: cuts and handovers do not wait") {
  send(1, "slow k a");
  CHECK(core.mark_cut(now).append.size() == 1);
  out = core.transfer_to(replica_id{2}, now);
  acked(2, end_of(*this).seq.value());
  REQUIRE(core.state().master->handover);
  finish();
  CHECK(out.append.empty());
  CHECK(out.answers.at(0).status == answer_status::not_master);
}

TEST_CASE_FIXTURE(locking_master, "slot locks: a worker that is late loses the lock") {
  auto x = some_write(1);
  x.what = command{"slow k a"};
  x.deadline = now + 10ms;
  out = core.write(x, now);
  note_job();
  send(2, "append k b");
  CHECK(out.wake_at <= x.deadline);
  now = x.deadline;
  CHECK(work([this](time_point since) { return now - since; }).done.reply == "stopped");
  tick();
  CHECK(appended() == appended_replies{"b"});
  finish();
  CHECK(out.append.empty());
}

TEST_CASE_FIXTURE(locking_master, "slot locks: a request whose rows arrive waits, too") {
  send(1, "put k a");
  commit();
  apply();
  rows.cold = true;
  send(2, "append x c 7");
  const auto load = out.loads.at(0);
  send(3, "slow k b");
  out = core.rows_loaded({{load, {std::nullopt}}}, now);
  CHECK(out.append.empty());
  finish();
  CHECK(appended() == appended_replies{"ab", "abc"});
}

TEST_CASE(
  "slot locks: a large record is committed only when the row table has all of it") {
  auto config = replica_fixture::self();
  config.effects_at_once_max = 2;
  auto x = locking_master{config};
  x.send(1, "slow k a");
  x.finish();
  x.commit();
  CHECK(x.core.state().commit < end_of(x).seq);
  x.send(2, "append k b");
  CHECK(x.out.append.empty());
  x.now = x.out.wake_at;
  x.tick();
  CHECK(x.out.answers.at(0).reply == "a");
  CHECK(x.appended() == appended_replies{"ab"});
}

TEST_CASE_FIXTURE(
  locking_master, "slot locks: a job that the workers refuse is not overtaken") {
  send(1, "slow k a");
  send(2, "append k b");
  out = core.job_ended(*job, std::nullopt, now);
  CHECK(out.answers.empty());
  CHECK(out.jobs.empty());
  now = out.wake_at;
  tick();
  CHECK(out.jobs.size() == 1);
  finish();
  CHECK(appended() == appended_replies{"a", "ab"});
}

TEST_CASE("held lanes: they keep their order, and other lanes go on") {
  auto config = replica_fixture::self();
  config.waiting_count_max = 1;
  auto x = locking_master{config};
  x.send(1, "put k a 1 k");
  x.send(2, "append k b 2");
  x.send(3, "put other c 2");
  x.send(4, "append k d 1");
  CHECK(x.out.append.empty());
  x.send(5, "put other e 3");
  CHECK(x.appended() == appended_replies{"e"});
  x.send(6, "put other f 3 none");
  CHECK(x.appended() == appended_replies{"f", "ab", "c", "abd"});
  CHECK(x.core.state().master->held.empty());
}

TEST_CASE_FIXTURE(locking_master, "held lanes: each request waits for its own time") {
  send(1, "put k a 1 k");
  send(2, "append k b 1");
  CHECK(out.wake_at <= now + 1ms);
  now += 50ms;
  send(3, "append k c 2");
  now += 49ms;
  send(4, "append k d 1");
  CHECK(out.append.empty());
  out = core.tick(now + 1ms);
  CHECK(appended() == appended_replies{"ab"});
  commands.held_key.clear();
  out = core.tick(now + 2ms);
  CHECK(appended() == appended_replies{"abc", "abcd"});
}

TEST_CASE_FIXTURE(locking_master, "held lanes: a released command may go to a worker") {
  commands.held_key = "k";
  send(1, "slow k a 1");
  send(2, "append k b 1");
  CHECK(job == nullptr);
  commands.held_key.clear();
  send(3, "append k c 1");
  finish();
  CHECK(appended() == appended_replies{"a", "ab", "abc"});
}
