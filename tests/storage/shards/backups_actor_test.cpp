/// A shard of three nodes during the cut of a backup, and during a restore.
#include "storage/shards/restore_gate.hpp"
#include "tests/storage/shards/shard_fixture.hpp"

#include <optional>
#include <string>
#include <utility>

#include <caf/event_based_actor.hpp>

namespace troupe::storage::test {

namespace {

struct backed_up_shard : shard_fixture {
  std::uint64_t master = elect();
  std::uint64_t request_count = 0;

  expected<cut_reply> cut_step_of(std::uint64_t number, cut_step step) {
    auto asked = system.self()->request(
      nodes.at(master).replica, caf::infinite, cut_request{number, step, 50ms});
    system.settle();
    auto result = expected<cut_reply>{cut_reply{}};
    asked.receive(
      [&](cut_reply& x) { result = std::move(x); }, [&](error& why) { result = why; });
    return result;
  }

  /// Lets the store get the write, too.
  answer_status send_write(conditional_write what, slot in = slot{0}) {
    auto request = write_of(++request_count, "", 2);
    request.in = in;
    std::get<data_write>(request.what).what = std::move(what);
    const auto result = answer_to(master, std::move(request)).status;
    system.advance(1s);
    return result;
  }

  answer_status client_write() {
    return answer_to(master, write_of(++request_count, "put k v")).status;
  }

  static conditional_write restored_row(std::uint64_t number) {
    return restoring_write(number, {{"k", row{0, 0, 0, "restored"}}});
  }
};

} // namespace

TEST_CASE_FIXTURE(
  backed_up_shard, "cut: the copy has what came before the pause, and no more") {
  const auto before = answer_to(master, write_of(1, "put k old")).at;
  REQUIRE(cut_step_of(7, cut_step::pause));
  const auto paused = ask(master, {write_of(2, "put k new")});
  CHECK(paused->all.empty());
  const auto made = cut_step_of(7, cut_step::copy);
  REQUIRE(made);
  REQUIRE(paused->find(2) != nullptr);
  CHECK(before < made->copy.at);
  CHECK(made->copy.at < paused->find(2)->at);
  system.advance(1s);
  CHECK(status(master).applied == status(master).end);
}

TEST_CASE_FIXTURE(
  backed_up_shard, "cut: a pause ends by itself, and then there is no copy") {
  REQUIRE(cut_step_of(7, cut_step::pause));
  const auto paused = ask(master, {write_of(1, "put k v")});
  system.advance(49ms);
  CHECK(paused->all.empty());
  system.advance(2ms);
  REQUIRE(paused->find(1) != nullptr);
  CHECK(paused->find(1)->status == answer_status::ok);
  CHECK(!cut_step_of(7, cut_step::copy));
}

TEST_CASE_FIXTURE(backed_up_shard, "cut: a second one neither extends nor ends a pause") {
  REQUIRE(cut_step_of(7, cut_step::pause));
  CHECK(!cut_step_of(8, cut_step::pause));
  CHECK(cut_step_of(8, cut_step::cancel));
  CHECK(!cut_step_of(8, cut_step::copy));
  CHECK(cut_step_of(7, cut_step::copy));
}

TEST_CASE_FIXTURE(
  backed_up_shard, "cut: the copy of one backup stays when another is made") {
  for (const auto number : {7U, 8U}) {
    REQUIRE(cut_step_of(number, cut_step::pause));
    REQUIRE(cut_step_of(number, cut_step::copy));
  }
  auto asked = system.self()->request(
    nodes.at(master).copies, caf::infinite,
    copy_query{replica_number(master).shard, 7, piece_wanted{}});
  system.settle();
  asked.receive(
    [](const copy_answer& x) { CHECK(std::holds_alternative<copy_piece>(x.what)); },
    [](const error& why) { FAIL(render(why)); });
}

TEST_CASE_FIXTURE(
  backed_up_shard, "cut: a slow copy ends when writes have waited for half a second") {
  const auto silent = system.spawn([](caf::event_based_actor* self) -> caf::behavior {
    self->set_default_handler(caf::skip);
    return {[](caf::tick_atom) {}};
  });
  adjust = [&](replica_environment& environment, replica_config& config) {
    environment.copies = caf::actor_cast<copy_source_actor>(silent);
    config.unapplied_bytes_max = 1'000;
  };
  for (std::uint64_t i = 1; i <= 3; ++i) {
    kill(i);
    start(i);
  }
  master = elect();
  const auto pass = [&](duration time) {
    for (; time > 0s; time -= 50ms)
      system.advance(50ms);
  };
  pass(1s);
  REQUIRE(cut_step_of(7, cut_step::pause));
  auto asked = system.self()->request(
    nodes.at(master).replica, caf::infinite, cut_request{7, cut_step::copy, 50ms});
  pass(3s);
  const auto large = write_of(++request_count, "put k " + std::string(2'000, 'v'));
  REQUIRE(answer_to(master, large).status == answer_status::ok);
  pass(450ms);
  auto hasty = write_of(++request_count, "put k v");
  hasty.time_left = 100ms; // Too short to wait for the store.
  CHECK(answer_to(master, hasty).status == answer_status::busy);
  pass(150ms);
  --request_count;
  REQUIRE(client_write() == answer_status::ok);
  asked.receive(
    [](const cut_reply&) { FAIL("it has made a copy"); },
    [](const error& why) { CHECK(why == ec::busy); });
  caf::anon_send_exit(silent, caf::exit_reason::kill);
}

TEST_CASE_FIXTURE(backed_up_shard, "cut: a master without a majority makes no copy") {
  REQUIRE(cut_step_of(7, cut_step::pause));
  for (std::uint64_t i = 1; i <= 3; ++i)
    cut.emplace(master, i);
  auto asked = system.self()->request(
    nodes.at(master).replica, caf::infinite, cut_request{7, cut_step::copy, 50ms});
  for (auto i = 0; i < 400; ++i)
    system.advance(100ms);
  asked.receive(
    [](const cut_reply&) { FAIL("it has made a copy"); },
    [](const error& why) { CHECK(why == ec::unreachable); });
}

TEST_CASE_FIXTURE(
  backed_up_shard, "restore_gate: a closed shard serves only its restore") {
  REQUIRE(send_write(closing_write(1)) == answer_status::ok);
  CHECK(client_write() == answer_status::restoring);
  CHECK(answer_to(master, read_of(99, {"k"})).status == answer_status::restoring);
  CHECK(
    answer_to(master, {98, slot{0}, slot_request{prepare_move{}}, 5s}).status
    == answer_status::restoring);
  CHECK(send_write(restored_row(1), slot{7}) == answer_status::ok);
  CHECK(send_write({{}, {{"mm", row{}, space::app}}, {}, {}}) == answer_status::ok);
  REQUIRE(send_write(opening_write(1)) == answer_status::ok);
  CHECK(answer_to(master, read_of(99, {"k"})).reply == "restored");
  CHECK(client_write() == answer_status::ok);
}

TEST_CASE_FIXTURE(
  backed_up_shard, "restore_gate: late writes of a restore change nothing") {
  CHECK(send_write(restored_row(1)) == answer_status::session_expired);
  CHECK(send_write(closing_write(1), slot{1}) == answer_status::moved);
  REQUIRE(send_write(closing_write(1)) == answer_status::ok);
  REQUIRE(send_write(closing_write(2)) == answer_status::ok);
  CHECK(send_write(restored_row(1)) == answer_status::session_expired);
  CHECK(send_write(opening_write(1)) == answer_status::session_expired);
  REQUIRE(send_write(opening_write(2)) == answer_status::ok);
  CHECK(send_write(restored_row(2)) == answer_status::session_expired);
  CHECK(send_write(closing_write(2)) == answer_status::session_expired);
  CHECK(client_write() == answer_status::ok);
}

TEST_CASE_FIXTURE(backed_up_shard, "restore_gate: it stays closed with other masters") {
  REQUIRE(send_write(closing_write(1)) == answer_status::ok);
  SUBCASE("after a failover") { kill(master); }
  SUBCASE("after a restart, with the mark in the log or in the store") {
    for (const auto time : {0s, 40s}) {
      system.advance(time);
      for (std::uint64_t i = 1; i <= 3; ++i) {
        kill(i);
        start(i);
      }
      master = elect();
      CHECK(client_write() == answer_status::restoring);
    }
  }
  master = elect();
  CHECK(client_write() == answer_status::restoring);
  REQUIRE(send_write(opening_write(1)) == answer_status::ok);
  CHECK(client_write() == answer_status::ok);
}

TEST_CASE("restore_gate: a late mark does not close a restarted shard") {
  const auto started_at = lsn{9};
  const auto slots = slot_ownership{{{{slot{0}, slot{99}}}}};
  auto gate = restore_gate{};
  gate.reset(std::nullopt, started_at);
  const auto answer_to_mark = [&](std::optional<lsn> fence) {
    auto write = data_write{};
    write.what = closing_write(1, fence);
    return gate.admit({1, slot{0}, std::move(write), 5s}, {started_at, &slots, true});
  };
  CHECK(answer_to_mark(lsn{8}) == answer_status::session_expired);
  CHECK(answer_to_mark(started_at) == answer_status::ok);
  CHECK(answer_to_mark(std::nullopt) == answer_status::ok); // From release 0.4.
}

TEST_CASE("restore_gate: a mark counts as long as the log has it") {
  const auto record_of = [](std::uint64_t seq, const conditional_write& x) {
    return record{{epoch{1}, lsn{seq}}, write_record{{}, 0, slot{0}, x.effects, x.reply}};
  };
  auto gate = restore_gate{};
  gate.appended(record_of(5, closing_write(1)), lsn{4});
  CHECK(gate.is_closed(lsn{4}));
  gate.appended(record_of(9, opening_write(1)), lsn{6});
  CHECK(gate.is_closed(lsn{8}));
  CHECK(gate.opens_at(lsn{8}) == lsn{9});
  CHECK(!gate.is_closed(lsn{9}));
  gate.truncated(lsn{8});
  CHECK(gate.is_closed(lsn{9}));
}

} // namespace troupe::storage::test
