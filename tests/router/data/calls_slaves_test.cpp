// Reads that slaves may answer.

#include "router/data/calls.hpp"
#include "tests/router/data/data_fixture.hpp"

#include <chrono>
#include <utility>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::test;
using namespace std::chrono_literals;
using storage::answer_status;
using storage::read_level;

namespace {

constexpr auto seen_by_caller = storage::position{epoch{1}, lsn{7}};

data_call slave_call(duration time_left = 5s) {
  auto result = read_call(time_left);
  auto& read = std::get<storage::data_read>(result.what);
  read.level = read_level::slave;
  read.lag_max = 1s;
  result.seen = seen_record{s1, seen_by_caller};
  return result;
}

const storage::data_read& read_in(const storage::data_request& x) {
  return std::get<storage::data_read>(x.what);
}

/// A caller on n2. n1 is the master of shard 1.
struct caller_on_slave : asker {
  caller_on_slave() { calls.home_is(n2); }
};

} // namespace

TEST_CASE_FIXTURE(caller_on_slave, "data_calls: a read for slaves goes to the own node") {
  call(slave_call());
  const auto sent = only(n2);
  CHECK(read_in(sent).level == read_level::slave);
  CHECK(read_in(sent).lag_max == 1s);
  CHECK(read_in(sent).seen == seen_by_caller);
  answer(sent, answer_status::ok);
  CHECK(ending().status == data_status::done);
}

TEST_CASE_FIXTURE(
  caller_on_slave,
  "data_calls: a slave that is behind passes the read on, the master last") {
  call(slave_call());
  answer(only(n2), answer_status::behind);
  answer(only(n3), answer_status::behind);
  const auto last = only(n1);
  CHECK(read_in(last).level == read_level::slave);
  answer(last, answer_status::ok);
  CHECK(ending().status == data_status::done);
  call(slave_call()); // They are left out for a while.
  CHECK(only(n1).in == slot{1});
}

TEST_CASE_FIXTURE(
  caller_on_slave, "data_calls: an expired row is for the master, which deletes it") {
  call(slave_call());
  answer(only(n2), answer_status::not_master, 1ms, n1);
  CHECK(only(n1).in == slot{1});
}

TEST_CASE_FIXTURE(
  caller_on_slave, "data_calls: the loss of a slave's node costs a read no time") {
  call(slave_call());
  lose(n2);
  CHECK(only(n3).in == slot{1});
}

TEST_CASE_FIXTURE(
  caller_on_slave, "data_calls: a silent slave is given up after a second") {
  call(slave_call());
  tick(999ms);
  CHECK(quiet());
  tick(1s);
  CHECK(only(n3).in == slot{1});
}

TEST_CASE("data_calls: without a master, reads go on if they accept older rows") {
  auto map = two_masters();
  map.masters[s1].second = std::nullopt;
  map.dead = {n1, n3};
  auto a = asker{map};
  a.calls.home_is(n2);
  auto x = slave_call();
  x.older_without_master = true;
  a.call(x);
  a.answer(a.only(n2), answer_status::behind);
  const auto last = a.only(n2);
  CHECK(read_in(last).level == read_level::session);
  CHECK(read_in(last).seen == seen_by_caller);
  a.answer(last, answer_status::ok);
  CHECK(a.ending().status == data_status::done);
}

TEST_CASE("data_calls: without a master, a strict read fails in the end, and says why") {
  auto map = two_masters();
  map.masters[s1].second = std::nullopt;
  map.dead = {n1, n3};
  auto a = asker{map};
  a.calls.home_is(n2);
  a.call(slave_call(50ms));
  a.answer(a.only(n2), answer_status::behind);
  CHECK(a.quiet());
  a.tick(50ms);
  CHECK(a.ending().status == data_status::no_quorum);
  CHECK(
    a.ending().why
    == "no replica of shard 1 that can be reached has data as recent as this read demands");
}

TEST_CASE_FIXTURE(
  caller_on_slave, "data_calls: a busy master is no reason to read older rows") {
  auto x = slave_call();
  x.older_without_master = true;
  call(x);
  answer(only(n2), answer_status::behind);
  answer(only(n3), answer_status::behind);
  answer(only(n1), answer_status::busy);
  CHECK(quiet());
  tick(10ms);
  CHECK(only(n1).in == slot{1}); // The slaves are still left out.
}

TEST_CASE_FIXTURE(
  caller_on_slave, "data_calls: a lost record ends the read with an error") {
  call(slave_call());
  answer(only(n2), answer_status::record_lost);
  CHECK(ending().status == data_status::record_lost);
  CHECK(error_of(ending()) == ec::wrong_state);
}

TEST_CASE_FIXTURE(
  caller_on_slave, "data_calls: when a slot has moved, its new master must be asked") {
  auto x = slave_call();
  x.seen = seen_record{s2, seen_by_caller};
  call(x);
  CHECK(read_in(only(n1)).level == read_level::lease);
}

TEST_CASE_FIXTURE(
  caller_on_slave,
  "data_calls: a slave must know of the slots that its shard has received") {
  auto moved = two_masters();
  moved.version = 2;
  moved.arrivals[s1] = {epoch{9}, lsn{900}};
  map(moved);
  call(slave_call());
  CHECK(read_in(only(n2)).seen == moved.arrivals[s1]);
}

TEST_CASE_FIXTURE(
  caller_on_slave, "data_calls: a new master does not disturb reads at slaves") {
  call(slave_call());
  auto map = two_masters();
  map.version = 2;
  map.masters[s1] = {2, n3};
  this->map(map);
  CHECK(quiet());
  map.version = 3;
  map.dead = {n2};
  this->map(map);
  CHECK(out.dispatches.size() == 1); // Its node is dead.
}
