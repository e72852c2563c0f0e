// When writes are executed, and when they are answered.

#include "tests/storage/replica/replica_fixture.hpp"

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::storage;
using namespace troupe::storage::test;
using namespace std::chrono_literals;

using fixture = replica_fixture;

TEST_CASE_FIXTURE(fixture, "replica: a slave refuses writes and names the master") {
  hear(2, 2, beat{1, lsn{0}, lsn{0}});
  out = core.write(some_write(1), now);
  CHECK(out.answers.at(0).status == answer_status::not_master);
  CHECK(out.answers.at(0).hint == replica_id{2});
}

TEST_CASE_FIXTURE(
  fixture, "replica: writes wait until a new master's store is complete") {
  win();
  out = core.write(some_write(1), now);
  CHECK(out.append.empty());
  CHECK(out.answers.empty());
  sync();
  acked(2, 3);
  REQUIRE(!store.apply(*out.apply));
  out = core.applied_to(lsn{3}, now);
  CHECK(out.append.size() == 1);
}

TEST_CASE_FIXTURE(fixture, "replica: each mode is answered when its promise is kept") {
  rule();
  auto number = std::uint64_t{0};
  for (auto mode : {ack_mode::async, ack_mode::semi, ack_mode::quorum}) {
    auto request = some_write(++number);
    request.mode = mode;
    out = core.write(request, now);
    CHECK(out.answers.empty());
  }
  sync();
  CHECK(out.answers.size() == 1);
  CHECK(out.answers.at(0).to == ticket{1});
  acked(2, 6);
  CHECK(out.answers.size() == 2);
}

TEST_CASE_FIXTURE(fixture, "replica: a retry waits with the first, or finds the reply") {
  rule();
  out = core.write(some_write(1), now);
  auto again = some_write(1);
  again.from = ticket{11};
  out = core.write(again, now);
  CHECK(out.append.empty());
  sync();
  acked(2, 4);
  CHECK(out.answers.size() == 2);
  again.from = ticket{12};
  out = core.write(again, now);
  CHECK(out.append.empty());
  CHECK(out.answers.at(0).reply == "done");
}

TEST_CASE_FIXTURE(fixture, "replica: a write whose deadline passes has an unknown fate") {
  rule();
  auto request = some_write(1);
  request.deadline = now + 20ms;
  out = core.write(request, now);
  CHECK(out.wake_at <= now + 20ms);
  now += 20ms;
  tick();
  CHECK(out.answers.at(0).status == answer_status::unknown);
  CHECK(out.answers.at(0).at == position{epoch{2}, lsn{4}});
}

TEST_CASE(
  "replica: a master whose store is slow lets writes wait until it has caught up") {
  auto self = replica_fixture::self();
  self.unapplied_bytes_max = 1;
  auto f = fixture{0, self};
  f.rule();
  f.out = f.core.write(f.some_write(1), f.now);
  f.sync();
  f.acked(2, 4);
  REQUIRE(f.out.apply); // Committed, but not applied yet.
  auto batch = *f.out.apply;
  CHECK(f.out.answers.at(0).status == answer_status::ok);
  for (const auto& [number, time] :
       {std::pair{2U, 5'000ms}, {3U, 300ms}, {4U, 5'000ms}}) {
    auto request = f.some_write(number);
    request.deadline = f.now + time;
    f.out = f.core.write(request, f.now);
    CHECK(f.out.append.empty());
    CHECK(f.out.answers.empty());
  }
  auto hasty = f.some_write(5);
  hasty.deadline = f.now + 100ms;
  f.out = f.core.write(hasty, f.now);
  CHECK(f.out.answers.at(0).status == answer_status::busy);
  f.out = f.core.sessions_closed({node_id{uuid{0, 8}}, incarnation{1}, 9, {}}, f.now);
  CHECK(f.out.append.empty());
  CHECK(f.core.mark_cut(f.now).append.size() == 1); // A backup can begin all the same.
  f.now += 100ms;
  f.tick();
  CHECK(f.sent<beat>().size() == 2);
  REQUIRE(f.out.answers.size() == 1); // In time for its client to learn of the refusal.
  CHECK(f.out.answers[0].to == ticket{3});
  CHECK(f.out.answers[0].status == answer_status::busy);
  REQUIRE(!f.store.apply(batch));
  f.out = f.core.applied_to(lsn{4}, f.now);
  REQUIRE(f.out.append.size() == 2);
  CHECK(write_in(*f.out.append[0])->request.number == 2);
  CHECK(write_in(*f.out.append[1])->request.number == 4);
}

TEST_CASE("replica: the writes that wait for a slow store are limited in bytes") {
  auto self = replica_fixture::self();
  self.unapplied_bytes_max = 1;
  auto f = fixture{0, self};
  f.rule();
  f.out = f.core.write(f.some_write(1), f.now);
  f.sync();
  f.acked(2, 4);
  REQUIRE(f.out.apply);
  auto batch = *f.out.apply;
  const auto may_wait = [&f](std::uint64_t number, duration time) {
    auto request = f.some_write(number);
    std::get<conditional_write>(request.what).effects.front().value->bytes
      = std::string(std::size_t{2} << 20, 'v');
    request.deadline = f.now + time;
    f.out = f.core.write(request, f.now);
    CHECK(f.out.append.empty());
    return f.out.answers.empty();
  };
  CHECK(may_wait(2, 5s));
  CHECK(may_wait(3, 300ms));
  REQUIRE(!may_wait(4, 5s));
  CHECK(f.out.answers[0].status == answer_status::busy);
  f.now += 100ms;
  f.tick(); // The write 3 gives up, which makes room for one.
  CHECK(may_wait(5, 5s));
  CHECK(!may_wait(6, 5s));
  REQUIRE(!f.store.apply(batch));
  f.out = f.core.applied_to(lsn{4}, f.now);
  REQUIRE(!f.out.append.empty());
  CHECK(write_in(*f.out.append[0])->request.number == 2);
}

TEST_CASE("replica: a retry whose reply was dropped is told so, and not executed again") {
  auto self = replica_fixture::self();
  self.dedup.replies = {.client_bytes_max = 100, .bytes_max = 100};
  auto f = fixture{0, self};
  f.rule();
  auto request = f.some_write(1);
  std::get<conditional_write>(request.what).reply = std::string(401, 'r');
  f.out = f.core.write(request, f.now);
  f.sync();
  f.acked(2, 4);
  CHECK(f.out.answers.at(0).reply.size() == 401);
  REQUIRE(!f.store.apply(*f.out.apply));
  f.out = f.core.applied_to(lsn{4}, f.now);
  f.out = f.core.write(request, f.now);
  CHECK(f.out.append.empty());
  CHECK(f.out.answers.at(0).status == answer_status::too_large);
}

TEST_CASE_FIXTURE(
  fixture, "replica: a master deletes the rows that the store found expired") {
  const auto found
    = expired_rows{lsn{3}, {{slot{1}, "a"}, {slot{2}, "k"}, {slot{1}, "b"}}};
  out = core.rows_expired(found, now);
  CHECK(out.append.empty()); // This replica is not the master.
  rule();
  out = core.rows_expired(found, now);
  REQUIRE(out.append.size() == 2);
  const auto& first = std::get<write_record>(out.append.at(0)->payload());
  CHECK(first.in == slot{1});
  CHECK(first.effects == std::vector<effect>{{"a", std::nullopt}, {"b", std::nullopt}});
  out = core.rows_expired(found, now); // Found again before the deletes are applied.
  CHECK(out.append.empty());
}

TEST_CASE_FIXTURE(
  fixture, "replica: an expired receipt of release 0.3 is listed and kept") {
  const auto reply
    = std::string{"ea.B/\0\0\0\1kc", 11} + std::string(reply_id_bytes, '1');
  auto found = expired_rows{lsn{3}, {}};
  found.add({{slot{1}, space::app}, reply}, {0, 1, 5, "ok"});
  found.add({{slot{1}, space::app}, reply + 'h'}, {0, 1, 5, "hash"});
  found.add({{slot{2}, space::app}, reply}, {expiring_reply_type, 1, 5, "ok"});
  rule();
  out = core.rows_expired(found, now);
  const auto& first = std::get<write_record>(out.append.at(0)->payload()).effects;
  REQUIRE(first.size() == 3);
  CHECK(first[0].value.value().bytes == "ok");
  CHECK(first[0].value->expire_at_ms == 0);
  CHECK(first[1].key == receipt_list_key(0, reply));
  CHECK_FALSE(first[2].value);
  CHECK_FALSE(std::get<write_record>(out.append.at(1)->payload()).effects.at(0).value);
}

TEST_CASE("replica: the deletions of a search that has more to find do not wait") {
  auto patient = fixture::self();
  patient.apply_after = 100ms;
  for (const auto has_more : {false, true}) {
    auto f = fixture{0, patient};
    f.rule();
    auto found = expired_rows{lsn{3}, {{slot{1}, "a"}, {slot{2}, "k"}}};
    found.has_more = has_more;
    f.out = f.core.rows_expired(found, f.now);
    f.sync();
    f.acked(2, 4);
    CHECK(!f.out.apply);
    f.acked(2, 5);
    CHECK(f.out.apply.has_value() == has_more);
  }
}

TEST_CASE_FIXTURE(
  fixture, "replica: the family of an expired row ends in the same record") {
  rule();
  auto found = expired_rows{lsn{3}, {}};
  found.add({slot{0}, "k"}, row{owner_row, 1, 1, "familyid"});
  found.add({slot{0}, "new"}, row{owner_row, 1, 1, "another."});
  auto write = some_write(1); // Replaces a row before its deletion.
  std::get<conditional_write>(write.what).effects[0].key = "new";
  out = core.write(write, now);
  out = core.rows_expired(found, now);
  REQUIRE(out.append.size() == 1);
  CHECK(
    std::get<write_record>(out.append.at(0)->payload()).effects
    == std::vector{effect{"k", std::nullopt}, end_of_family("familyid")});
}

TEST_CASE_FIXTURE(
  fixture, "replica: a row that was written anew is not taken for expired") {
  rule();
  const auto found = expired_rows{lsn{3}, {{slot{0}, "k"}}};
  out = core.write(some_write(1), now);
  out = core.rows_expired(found, now);
  CHECK(out.append.empty());
  sync();
  acked(2, 4);
  REQUIRE(!store.apply(*out.apply));
  out = core.applied_to(lsn{4}, now);
  out = core.rows_expired(found, now); // Late: the store has the new row already.
  CHECK(out.append.empty());
}

TEST_CASE("replica: committed records wait for others, and reach the store together") {
  auto self = replica_fixture::self();
  self.apply_after = 100ms;
  auto f = fixture{0, self};
  f.rule(); // A new master's store gets the older records at once.
  const auto write = [&f](std::uint64_t number) {
    f.out = f.core.write(f.some_write(number), f.now);
    f.sync();
    f.acked(2, number + 3);
    CHECK(f.out.answers.at(0).status == answer_status::ok);
    CHECK(!f.out.apply);
  };
  write(1);
  f.out = f.core.read(f.some_read(read_level::lease), f.now);
  f.out = f.core.confirm_reads(f.now);
  CHECK(f.out.answers.at(0).reply == "v");
  f.now += 60ms;
  write(2);
  CHECK(f.out.wake_at <= f.now + 40ms);
  f.now += 40ms;
  f.tick();
  REQUIRE(f.out.apply);
  CHECK(f.out.apply->records.size() == 2);
  write(3); // Waits, because the store gets one batch at a time.
  f.out = f.core.applied_to(lsn{5}, f.now);
  CHECK(!f.out.apply);
  f.now += 100ms;
  f.tick();
  CHECK(f.out.apply);
}

TEST_CASE("replica: a batch waits longer only while it grows fast") {
  auto self = replica_fixture::self();
  self.apply_after = 100ms;
  self.apply_intervals_max = 3;
  self.apply_growth_bytes = 100; // One write.
  auto f = fixture{0, self};
  f.rule();
  auto number = std::uint64_t{0};
  const auto write = [&](space to) {
    auto request = f.some_write(++number);
    std::get<conditional_write>(request.what).effects.at(0).space = to;
    f.out = f.core.write(request, f.now);
    f.sync();
    f.acked(2, number + 3);
  };
  const auto is_applied_after_interval = [&f] {
    f.now += 100ms;
    f.tick();
    return f.out.apply.has_value();
  };
  write(space::keys);
  CHECK(!is_applied_after_interval());
  SUBCASE("the writes end") {}
  SUBCASE("the writes go on") {
    write(space::keys);
    CHECK(!is_applied_after_interval());
    write(space::keys);
  }
  SUBCASE("a message waits") { write(space::outbox); }
  SUBCASE("expired rows wait") {
    f.out = f.core.rows_expired({lsn{3}, {{slot{0}, "old"}}}, f.now);
    write(space::keys);
    f.acked(2, 6);
  }
  CHECK(is_applied_after_interval());
}

TEST_CASE("replica: many committed bytes reach the store at once") {
  auto self = replica_fixture::self();
  self.apply_after = 100ms;
  self.apply_bytes_max = 300; // Three writes.
  auto f = fixture{0, self};
  f.rule();
  for (auto number : {1U, 2U, 3U})
    f.out = f.core.write(f.some_write(number), f.now);
  f.sync();
  f.acked(2, 5);
  CHECK(!f.out.apply);
  f.acked(2, 6);
  REQUIRE(f.out.apply);
  CHECK(f.out.apply->records.size() == 3);
}
