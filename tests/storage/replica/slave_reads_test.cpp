// Reads that slaves answer, and what masters do with them.

#include "storage/replica/slave_reads.hpp"
#include "tests/storage/replica/replica_fixture.hpp"

#include <optional>
#include <string>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::storage;
using namespace troupe::storage::test;
using namespace std::chrono_literals;

namespace {

/// Replica 1 follows replica 2, the master of epoch 2. It has applied records 1 to 3; the
/// third has written the row "k" with the value "1".
struct slave_fixture : replica_fixture {
  slave_fixture() {
    hear(2, 2, beat{1, lsn{0}, lsn{0}});
    const auto& asked = sent<subscribe>();
    REQUIRE(asked.size() == 1);
    stream = asked.front().stream;
    ship_value(3, "1");
    commit(3);
    apply();
  }

  /// The master ships a write of "k".
  void ship_value(std::uint64_t seq, const std::string& value) {
    const auto prev = end_of(*this);
    auto write = write_record{};
    write.request = {{node_number(7), incarnation{1}, 1}, seq};
    write.answered_below = seq;
    write.in = slot{0};
    write.effects = {{"k", row{1, seq, 0, value}}};
    hear(2, 2, ship{stream, prev, {make_record(2, seq, write)}, core.state().commit});
    sync();
  }

  void commit(std::uint64_t seq) {
    hear(2, 2, ship{stream, end_of(*this), {}, lsn{seq}});
  }

  /// Applies what the core has handed out.
  void apply() {
    REQUIRE(out.apply);
    const auto last = out.apply->last().seq;
    REQUIRE(!store.apply(*out.apply));
    out = core.applied_to(last, now);
  }

  read_request read_for(read_level level, const position& seen = {}) {
    auto result = some_read(level);
    result.seen = seen;
    return result;
  }

  void ask(read_request x) { out = core.ask({std::move(x)}, now); }

  /// The only answer of the last output.
  answer told() {
    REQUIRE(out.answers.size() == 1);
    return out.answers.front();
  }

  /// Three rounds of Beats, one each 100 ms. The master is still one.
  void stay_in_touch() {
    for (auto i = 0; i < 3; ++i) {
      now += 100ms;
      ++last_round;
      hear(
        2, 2,
        beat{
          last_round, core.state().commit, lsn{0}, false, last_round - 1,
          last_round - 1});
    }
  }

  std::uint64_t stream = 0;
  std::uint64_t last_round = 1;
};

position place_at(std::uint64_t at, std::uint64_t seq) { return {epoch{at}, lsn{seq}}; }

} // namespace

TEST_CASE_FIXTURE(slave_fixture, "slave_reads: a slave shows what it has applied") {
  ask(read_for(read_level::any));
  CHECK(told().status == answer_status::ok);
  CHECK(told().reply == "1");
  CHECK(told().at == place_at(2, 3));
  ask(read_for(read_level::lease));
  CHECK(told().status == answer_status::not_master);
  CHECK(told().hint == replica_id{2});
}

TEST_CASE_FIXTURE(
  slave_fixture, "slave_reads: a session waits until the slave shows its last write") {
  ship_value(4, "2");
  ask(read_for(read_level::session, place_at(2, 4)));
  CHECK(out.answers.empty());
  REQUIRE(sent<ship_ack>().size() == 1);
  CHECK(sent<ship_ack>().front().asks_commit);
  ask(read_for(read_level::session, place_at(2, 4)));
  CHECK(sent<ship_ack>().empty()); // The master was asked.
  commit(4);
  apply(); // At once, although batches may wait.
  REQUIRE(out.answers.size() == 2);
  CHECK(out.answers[0].reply == "2");
  CHECK(out.answers[1].at == place_at(2, 4));
}

TEST_CASE("slave_reads: a waiting reader does not let committed records wait") {
  auto self = replica_fixture::self();
  self.apply_after = 10s;
  auto core = replica_fixture{1, self};
  core.hear(2, 2, beat{1, lsn{0}, lsn{0}});
  const auto stream = core.sent<subscribe>().at(0).stream;
  core.hear(2, 2, ship{stream, end_of(core), {}, lsn{3}});
  CHECK(!core.out.apply);
  auto read = core.some_read(read_level::session);
  read.seen = place_at(1, 3);
  core.out = core.core.ask({read}, core.now);
  CHECK(core.out.apply);
}

TEST_CASE_FIXTURE(
  slave_fixture, "slave_reads: a slave that stays behind sends the reader elsewhere") {
  ask(read_for(read_level::session, place_at(2, 9)));
  CHECK(out.answers.empty());
  CHECK(out.wake_at <= now + 300ms);
  now += 300ms;
  tick();
  CHECK(told().status == answer_status::behind);
}

TEST_CASE_FIXTURE(
  slave_fixture, "slave_reads: a record that a failover has lost is named") {
  ask(read_for(read_level::session, place_at(1, 3)));
  CHECK(told().status == answer_status::record_lost);
}

TEST_CASE_FIXTURE(
  slave_fixture, "slave_reads: no slave answers when it may be older than allowed") {
  auto read = read_for(read_level::slave);
  read.lag_max = 1s;
  ask(read);
  CHECK(told().status == answer_status::behind); // Nothing is known yet.
  stay_in_touch();
  ask(read);
  CHECK(told().reply == "1");
  now += 600ms; // The proof is some beats older than the last Beat.
  ask(read);
  CHECK(told().status == answer_status::ok);
  now += 200ms;
  ask(read);
  CHECK(told().status == answer_status::behind);
  ask(read_for(read_level::session));
  CHECK(told().status == answer_status::ok);
}

TEST_CASE_FIXTURE(
  slave_fixture, "slave_reads: nothing is read while the store changes, so that all rows "
                 "are of one moment") {
  ship_value(4, "2");
  commit(4);
  REQUIRE(out.apply);
  const auto batch = *out.apply;
  ask(read_for(read_level::any));
  CHECK(out.answers.empty());
  REQUIRE(!store.apply(batch));
  out = core.applied_to(lsn{4}, now);
  CHECK(told().reply == "2");
  CHECK(told().at == place_at(2, 4));
}

TEST_CASE_FIXTURE(
  slave_fixture, "slave_reads: rows on disk are read elsewhere, as of the same moment") {
  rows.cold = true;
  ask(read_for(read_level::any));
  CHECK(out.answers.empty());
  REQUIRE(out.cold_reads.size() == 1);
  const auto& cold = out.cold_reads.front();
  const auto found = read_as_of(cold, &commands, store);
  CHECK(found.to == ticket{99});
  CHECK(found.reply == "1");
  CHECK(found.at == place_at(2, 3));
}

TEST_CASE_FIXTURE(
  slave_fixture,
  "slave_reads: the master deletes an expired row, and without one it counts "
  "as deleted") {
  auto write = write_record{};
  write.request = {{node_number(7), incarnation{1}, 1}, 4};
  write.answered_below = 4;
  write.in = slot{0};
  write.effects = {{"k", row{1, 4, 1'000, "2"}}};
  hear(2, 2, ship{stream, end_of(*this), {make_record(2, 4, write)}, lsn{3}});
  sync();
  commit(4);
  apply();
  auto read = read_for(read_level::any);
  read.wall_ms = 1'000;
  ask(read);
  CHECK(told().status == answer_status::not_master);
  CHECK(told().hint == replica_id{2});
  now += 500ms; // It has not heard the master for this long.
  ask(read);
  CHECK(told().reply == "none");
}

TEST_CASE_FIXTURE(slave_fixture, "read_here: a slave answers at once if it can") {
  const auto read = [this](const read_terms& terms) {
    return read_here(
      core.state(), slot{0}, terms,
      [](const row_view& x) { return x.get(slot{0}, "k").value_or(row{}).bytes; }, now);
  };
  const auto found = read({read_level::session, place_at(2, 3)});
  REQUIRE(found);
  CHECK(found->reply == "1");
  CHECK(found->at == place_at(2, 3));
  CHECK(!read({read_level::lease}));
  CHECK(!read({read_level::session, place_at(2, 4)}));
  CHECK(!read({read_level::slave, {}, 1s}));
  rows.cold = true;
  CHECK(!read({read_level::any}));
}

TEST_CASE("slave_reads: a master answers sessions without a majority, but not with rows "
          "that are not committed") {
  auto f = replica_fixture{};
  f.rule();
  const auto ask = [&f](read_level level, const position& seen = {}) {
    auto read = f.some_read(level);
    read.seen = seen;
    f.out = f.core.read(read, f.now);
    if (f.out.reads_taken)
      f.out = f.core.confirm_reads(f.now);
  };
  f.now += 900ms; // The lease has ended long ago.
  ask(read_level::session);
  REQUIRE(f.out.answers.size() == 1);
  CHECK(f.out.answers.front().status == answer_status::ok);
  CHECK(f.out.answers.front().at == end_of(f));
  ask(read_level::slave);
  CHECK(f.out.answers.empty()); // It waits for a round.
  f.out = f.core.write(f.some_write(1), f.now);
  ask(read_level::session);
  CHECK(f.out.answers.empty());
}

TEST_CASE(
  "slave_reads: a master knows which records are lost, and whether it is deposed") {
  auto f = replica_fixture{};
  f.rule(); // Epoch 2; its first record is 3.
  const auto refusal = [&f](const position& seen) {
    return refusal_by_master(f.core.state(), {read_level::session, seen});
  };
  CHECK(refusal({}) == answer_status::ok);
  CHECK(refusal(place_at(1, 2)) == answer_status::ok);
  CHECK(refusal(place_at(2, 3)) == answer_status::ok);
  CHECK(refusal(place_at(1, 3)) == answer_status::record_lost);
  CHECK(refusal(place_at(1, 9)) == answer_status::record_lost);
  CHECK(refusal(place_at(3, 3)) == answer_status::behind);
}

TEST_CASE_FIXTURE(
  slave_fixture,
  "slave_reads: reads that wait are answered by the master that it becomes") {
  ship_value(4, "2");
  ask(read_for(read_level::session, place_at(2, 4)));
  CHECK(out.answers.empty());
  now += 200ms;
  hear(2, 2, transfer_now{});
  hear(3, 3, vote_reply{true});
  REQUIRE(core.state().master);
  CHECK(core.state().late.waiting.empty());
}
