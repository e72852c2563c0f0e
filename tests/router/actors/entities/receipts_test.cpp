#include "router/actors/entities/receipt_sweep.hpp"
#include "router/actors/outbox/message_marks.hpp"
#include "router/calls/keyed_calls.hpp"
#include "storage/model/receipt_keys.hpp"
#include "tests/router/actors/entities/entity_fixture.hpp"
#include "tests/router/actors/entities/shard_runtime.hpp"

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router::test {

namespace {

using storage::space;

constexpr auto year_ms = std::uint64_t{365} * 24 * 3'600'000;

/// An entity, its senders and the sweep, with rows in memory.
struct receipts_fixture {
  test_surroundings around;
  apps::test::shared_rows rows;
  apps::test::shard_runtime shards{rows};
  slot home{0};
  bool is_sender_down = false;
  bool are_repeats_over = false;
  int runs = 0;
  entity_result result{"ok", false, {"state", {}, {}}};
  std::function<void()> before_write;

  row_reader read = [this](data_read_request x, const rows_answered& done) {
    if (is_sender_down && x.in == slot{9'000})
      done(fail(ec::unreachable, "down"));
    else
      shards.read(std::move(x), done);
  };

  void change(slot in, const storage::effect& x) {
    static_cast<void>(rows.execute(
      data_write_request{{}, in, storage::conditional_write{{}, {x}, {}, {}}, {}}));
  }
  void store(const message_place& x) {
    change(x.in, {x.key, storage::row{}, space::outbox});
  }
  void remove(const message_place& x) {
    change(x.in, {x.key, std::nullopt, space::outbox});
  }

  static entity_call call_of(std::uint64_t number, const sender_row& from) {
    return {
      .id = call_number(number),
      .kind = call_kind::stored,
      .sender = std::make_shared<sender_row>(from)};
  }

  entity_call send(std::uint64_t number) {
    const auto where = message_place{slot{9'000}, "e" + std::to_string(number)};
    store(where);
    return call_of(number, {where, around.present_ms});
  }

  /// Returns the reply of a new activation, or the code of its error.
  std::string deliver(const entity_call& x) {
    auto core = activation{some_entity, around};
    auto out = core.call(x, {});
    while (out.answers.empty())
      out = perform(core, std::move(out));
    const auto& reply = out.answers.front().reply;
    return reply ? *reply : std::string{to_string(code_of(reply.error()))};
  }

  activation::output perform(activation& core, activation::output out) {
    if (out.fetch) {
      const auto keys = keys_of(some_entity, out.fetch->state, out.fetch->calls);
      auto found
        = *read_entity(storage::fetch_rows({}, home, keys, rows), out.fetch->state);
      return core.fetched(found.state, found.replies, {});
    }
    if (out.confirm) {
      auto states = std::vector<sender_state>{};
      ask_senders(read, {*out.confirm->calls.at(0).sender}, [&](auto x) { states = x; });
      shards.settle();
      return core.confirmed(*out.confirm, states, {});
    }
    if (out.run) {
      ++runs;
      return core.ended(result, {});
    }
    REQUIRE(out.write);
    if (before_write)
      std::exchange(before_write, {})();
    const auto done = rows.execute(data_write_request{
      {},
      home,
      to_write(some_entity, out.write->what, out.write->replies_expire_at_ms),
      {}});
    return done.reply == write_done ? core.written(done.version, {}) : core.refused({});
  }

  /// Returns how many receipts it has deleted. The clock of the entity stays behind.
  std::size_t sweep(std::uint64_t later_ms = year_ms) {
    auto count = std::size_t{0};
    auto core = receipt_sweep{
      {read, std::bind_front(&service_runtime::write, &shards),
       [this] { return are_repeats_over; }, [&](std::size_t x) { count += x; }}};
    core.begin({{slot{0}, slot{1}}, {slot{2}, slot{5}}}, around.present_ms + later_ms);
    shards.settle();
    return count;
  }

  [[nodiscard]] std::vector<std::string> keys(space in = space::app) const {
    auto all = std::vector<std::string>{};
    rows.scan({home, in}, {}, [&](std::string_view key, const storage::row&) {
      all.emplace_back(key);
      return true;
    });
    return all;
  }
};

} // namespace

TEST_CASE_FIXTURE(receipts_fixture, "receipts: one lives as long as its message") {
  const auto message = send(1);
  CHECK(deliver(message) == "ok");
  CHECK(
    rows.get({home, space::app}, reply_key(some_entity, message.id))->expire_at_ms == 0);
  are_repeats_over = true;
  CHECK(sweep() == 0);
  CHECK(deliver(message) == "ok");
  CHECK(runs == 1);
  remove(message.sender->where);
  is_sender_down = true;
  CHECK(sweep() == 0);
  is_sender_down = false;
  CHECK(sweep(0) == 0);
  CHECK(sweep() == 1);
  CHECK(keys() == std::vector<std::string>{"acked", state_key(some_entity)});
}

TEST_CASE_FIXTURE(
  receipts_fixture, "receipts: behind the horizon, only a waiting message runs") {
  const auto waiting = send(1);
  const auto acknowledged = send(2);
  CHECK(deliver(acknowledged) == "ok");
  CHECK(shards.reads_count == 0);
  remove(acknowledged.sender->where);
  REQUIRE(sweep() == 1);
  CHECK(deliver(acknowledged) == "invalid_argument");
  is_sender_down = true;
  CHECK(deliver(waiting) == "deadline_exceeded");
  is_sender_down = false;
  CHECK(runs == 1);
  CHECK(deliver(waiting) == "ok");
}

TEST_CASE_FIXTURE(
  receipts_fixture, "receipts: a late attempt of a dropped message is refused") {
  const auto message = send(1);
  remove(message.sender->where);
  around.present_ms += 11'000;
  CHECK(deliver(message) == "invalid_argument");
}

TEST_CASE_FIXTURE(
  receipts_fixture, "receipts: a write that was held up beyond the sweep is refused") {
  result.changes = {std::nullopt, {}, {"passed on"}};
  const auto message = send(1);
  before_write = [&] {
    REQUIRE(deliver(message) == "ok");
    remove(message.sender->where);
    change(home, {state_key(some_entity), std::nullopt, space::app}); // It has expired.
    REQUIRE(sweep() == 1);
  };
  CHECK(deliver(message) == "invalid_argument");
}

TEST_CASE_FIXTURE(
  receipts_fixture, "receipts: those of earlier releases wait for running time") {
  CHECK(deliver(call_of(1, {})) == "ok");
  const auto earlier = reply_key(some_entity, call_number(2));
  change(home, {earlier, storage::row{}, space::app});
  change(home, {storage::receipt_list_key(1, earlier), storage::row{}, space::app});
  CHECK(sweep() == 0);
  are_repeats_over = true;
  CHECK(sweep() == 2);
  CHECK(keys().size() == 2);
}

TEST_CASE_FIXTURE(
  receipts_fixture, "receipts: a call that is stored after its attempt keeps one") {
  around.config.retention = std::chrono::seconds{1};
  auto first = invocation{};
  first.id = call_number(1);
  first.keyed = true;
  const auto now = wall_point{std::chrono::milliseconds{around.present_ms}};
  CHECK_FALSE(sender_of(first, now));
  first.attachments.emplace(
    sender_attachment, to_string(first.id.caller.value()) + "@1000000");
  CHECK(deliver(call_of(1, sender_of(first, now).value())) == "ok");
  CHECK(sweep(60'000) == 0);
  const auto stored = place_of_stored_call(first.id);
  for (const auto& key : {stored.key, failed_mark + stored.key, stored.key + '#'}) {
    store({stored.in, key});
    CHECK(sweep() == 0);
    remove({stored.in, key});
  }
  CHECK(sweep() == 1);
  CHECK(deliver(call_of(1, sender_of(first, now).value())) == "deadline_exceeded");
}

TEST_CASE_FIXTURE(receipts_fixture, "receipts: a timer has one only if it is refused") {
  auto timer = send(1);
  timer.kind = call_kind::timer;
  CHECK(deliver(timer) == "ok");
  CHECK(keys().size() == 1);
  result = {.reply = "no", .failed = true, .is_refusal = true};
  CHECK(deliver(timer) == "no");
  CHECK(deliver(timer) == "no");
  CHECK(runs == 2);
}

TEST_CASE_FIXTURE(
  receipts_fixture, "receipts: a pass reads all pages, past waiting and young lists") {
  auto number = std::uint64_t{0};
  for (const auto in : {slot{0}, slot{1}, slot{5}})
    for (auto i = 0U; i < 900; ++i) {
      const auto key = reply_key(some_entity, call_number(++number));
      const auto from = *send(number).sender;
      change(in, receipt_list({{key, from}}, i < 600 ? i : 2 * year_ms));
      if (i >= 300)
        remove(from.where);
    }
  CHECK(sweep() == 900);
}

TEST_CASE_FIXTURE(
  receipts_fixture, "receipts: a key that is used again makes new messages") {
  result.changes.messages = {"pay"};
  for (auto i = 0; i < 2; ++i) {
    CHECK(deliver({.id = call_number(1), .kind = call_kind::client_key}) == "ok");
    change(home, {reply_key(some_entity, call_number(1)), std::nullopt, space::app});
    around.present_ms += 600'000;
  }
  CHECK(keys(space::outbox).size() == 2);
}

TEST_CASE("receipts: the sender of a call is not that of the calls that it causes") {
  auto x = invocation{};
  x.id = id_for("a.B", "C", "one");
  x.from = "a.A";
  x.keyed = true;
  mark_sender(x.attachments, x.id, {{slot{7}, "e\xff"}, 42});
  CHECK(sender_of(x, {})->where == message_place{slot{7}, "e\xff"});
  CHECK(sender_of(x, {})->time_ms == 42);
  x.id = id_for("a.B", "C", "two");
  CHECK(sender_of(x, {})->where.key.empty());
}

TEST_CASE("receipts: the marks of a message keep their form between releases") {
  const auto which = id_for("a.B", "C", "two");
  const auto earlier = id_for("a.B", "C", "one");
  const auto caller = to_string(which.caller.value());
  auto marks = attachments{};
  mark_predecessor(marks, which, earlier);
  mark_sender(marks, which, {{slot{7}, "e"}, 42});
  CHECK(marks.at("entity after") == caller + to_string(earlier.caller.value()) + "1");
  CHECK(marks.at("entity sender") == caller + "070001000000652a00000000000000");
  CHECK(predecessor_in(marks, which) == earlier);
  CHECK_FALSE(predecessor_in(marks, earlier));
}

} // namespace troupe::router::test
