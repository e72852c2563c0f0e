#include "storage/replica/direct_reads.hpp"
#include "storage/replica/slave_reads.hpp"
#include "storage/store/short_scans.hpp"
#include "tests/storage/replica/replica_fixture.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace troupe::storage::test {
namespace {

constexpr auto moving_slots = slot_range{slot{0}, slot{9}};
constexpr auto mover_ticket = ticket{1'000};

/// A master whose shard can move slots.
struct moving_master : replica_fixture {
  std::vector<answer> answers; ///< All since `ask` was called.

  explicit moving_master(std::uint32_t format_max = slot_moves_format) {
    rule();
    for (const auto slave : {2U, 3U}) {
      const auto& log = core.state().log;
      hear(
        slave, 2,
        subscribe{1, log.end(), log.history().tail_from(lsn{1}), 1'000'000, format_max});
    }
    ask(prepare_move{});
    settle();
  }

  void note() { answers.insert(answers.end(), out.answers.begin(), out.answers.end()); }

  void ask(slot_request x) {
    out = core.move_slots({mover_ticket, std::move(x)}, now);
    answers = out.answers;
    for (const auto& cold : out.cold_reads)
      answers.push_back(read_as_of(cold, nullptr, store));
  }

  void write(std::uint64_t number, const std::string& key = "k") {
    auto x = some_write(number);
    std::get<conditional_write>(x.what).effects[0].key = key;
    out = core.write(std::move(x), now);
    note();
  }

  /// Replaces the end of a row of 100 bytes, and names its version, so that a patch is logged.
  void revise(
    std::uint64_t number, const std::string& key, char last, space in = space::keys) {
    auto x = some_write(number);
    auto& what = std::get<conditional_write>(x.what);
    if (const auto old = store.get({slot{0}, in}, key))
      what.when = {{key, has_version{old->version}, in}};
    what.effects = {{key, row{1, 0, 0, std::string(99, 'v') + last}, in}};
    out = core.write(std::move(x), now);
    settle();
  }

  /// Commits and applies everything, also what that appends.
  void settle() {
    while (core.state().applied < end_of(*this).seq) {
      sync();
      acked(2, end_of(*this).seq.value());
      note();
      REQUIRE(out.apply);
      REQUIRE(!store.apply(*out.apply));
      out = core.applied_to(out.apply->last().seq, now);
      note();
    }
  }

  slot_reply reply_to(slot_request x) {
    ask(std::move(x));
    settle();
    REQUIRE(!answers.empty());
    REQUIRE(answers.front().status == answer_status::ok);
    return *decode_slot_reply(answers.front().reply);
  }
};

/// A master that has given the slots away, and has appended the first page of their return.
struct receiving_master : moving_master {
  receiving_master() {
    reply_to(slot_move_record{1, move_step::freeze, moving_slots});
    reply_to(slot_move_record{1, move_step::drop, moving_slots});
    ask(page(0));
  }

  static slot_move_record page(std::uint64_t number) {
    return {2, move_step::receive, moving_slots, number};
  }

  bool is_busy_for(slot_request x) {
    ask(std::move(x));
    return answers.size() == 1 && answers[0].status == answer_status::busy;
  }

  [[nodiscard]] std::size_t count_of(answer_status x) const {
    return static_cast<std::size_t>(std::ranges::count(answers, x, &answer::status));
  }
};

} // namespace

TEST_CASE(
  "slot moves: the first one raises the format level, if all replicas support it") {
  CHECK(moving_master{}.reply_to(prepare_move{}).status == slot_status::done);
  CHECK(moving_master{1}.reply_to(prepare_move{}).status == slot_status::old_format);
}

TEST_CASE_FIXTURE(
  moving_master, "slot moves: rows and later changes are exported in pages") {
  write(1, "a");
  write(2, "b");
  settle();
  const auto begin = reply_to(prepare_move{}).next;
  const auto first = reply_to(slot_export{export_kind::rows, moving_slots, begin, 1});
  CHECK(first.more);
  CHECK(first.page.data.rows.at(0).effects.at(0).key == "a");
  write(3, "a");
  settle();
  const auto second
    = reply_to(slot_export{export_kind::rows, moving_slots, first.next, 1});
  CHECK(!second.more);
  CHECK(second.page.data.rows.at(0).effects.at(0).key == "b");
  const auto changes
    = reply_to(slot_export{export_kind::changes, moving_slots, second.next, 1});
  REQUIRE(changes.page.data.rows.at(0).effects.size() == 1);
  CHECK(changes.page.data.rows[0].effects[0].value == store.get(slot{0}, "a"));
  CHECK(changes.next.after == core.state().applied);
}

TEST_CASE("slot moves: a source exports only for a target with its own level") {
  auto source = moving_master{3};
  const auto prepared = source.reply_to(prepare_move{});
  CHECK(prepared.format() == newest_format);
  auto wanted = slot_export{export_kind::rows, moving_slots, prepared.next, 1};
  CHECK(source.reply_to(wanted).status == slot_status::done);
  source.ask(prepare_move{3});
  source.settle();
  const auto refused = source.reply_to(wanted);
  CHECK(refused.status == slot_status::old_format);
  CHECK(refused.format() == 3);
  wanted.target_format = 3;
  CHECK(source.reply_to(wanted).status == slot_status::done);
  CHECK(moving_master{2}.reply_to(prepare_move{3}).status == slot_status::old_format);
}

TEST_CASE(
  "slot moves: only requests with a level differ from those of earlier versions") {
  CHECK(encode(prepare_move{}) == "\x01");
  const auto plain = slot_export{export_kind::rows, moving_slots, {}, 1};
  auto with_level = plain;
  with_level.target_format = 3;
  CHECK(encode(with_level) == encode(plain) + std::string{"\x03\0\0\0", 4});
  for (const auto& x : std::vector<slot_request>{prepare_move{3}, plain, with_level})
    CHECK((*decode_slot_request(encode(x)) == x));
}

TEST_CASE("replica: the first change of a page after its flush is logged whole") {
  auto master = moving_master{3};
  master.ask(prepare_move{3});
  master.settle();
  auto number = std::uint64_t{0};
  const auto logs_patch = [&](space in) {
    master.revise(++number, "familyid1", 'x', in);
    const auto& last = **master.core.state().log.find(end_of(master).seq);
    return last.get_if<write_record>()->effects.at(0).patch.has_value();
  };
  REQUIRE(!logs_patch(space::keys));
  REQUIRE(!logs_patch(space::fields));
  CHECK(logs_patch(space::fields));
  master.out = master.core.flushed_to(end_of(master).seq, master.now);
  CHECK(!logs_patch(space::fields));
  CHECK(logs_patch(space::fields));
  CHECK(logs_patch(space::keys));
}

TEST_CASE("slot moves: patches are exported as whole rows, within the size of a page") {
  auto source = moving_master{3};
  source.ask(prepare_move{3});
  source.settle();
  source.revise(1, "a", '0');
  source.revise(2, "b", '0');
  auto wanted = slot_export{export_kind::changes, moving_slots, {}, 150, 3};
  wanted.from = source.reply_to(prepare_move{}).next;
  source.revise(3, "a", '1');
  source.revise(4, "a", '2');
  source.revise(5, "b", '3');
  const auto& last = **source.core.state().log.find(end_of(source).seq);
  REQUIRE(last.get_if<write_record>()->effects.at(0).patch);
  for (const auto* key : {"a", "b"}) {
    const auto reply = source.reply_to(wanted);
    CHECK(
      reply.page.data.rows.at(0).effects
      == std::vector{effect{key, source.store.get(slot{0}, key)}});
    CHECK(reply.more == (key[0] == 'a'));
    wanted.from = reply.next;
  }
  CHECK(wanted.from.after == last.at.seq);
}

TEST_CASE_FIXTURE(
  moving_master, "slot moves: writes wait from the append of the freeze on") {
  ask(slot_move_record{1, move_step::freeze, moving_slots});
  write(1);
  write(2);
  CHECK(out.append.empty());
  settle();
  CHECK(answers.size() == 1);

  SUBCASE("and are executed in their order after a thaw") {
    CHECK(
      reply_to(slot_move_record{1, move_step::thaw, moving_slots}).status
      == slot_status::done);
    REQUIRE(answers.size() == 3);
    CHECK(answers[1].to == ticket{1});
    CHECK(answers[1].at.seq.next() == answers[2].at.seq);
  }
  SUBCASE("and are refused after a drop") {
    CHECK(
      reply_to(slot_move_record{1, move_step::drop, moving_slots}).status
      == slot_status::done);
    REQUIRE(answers.size() == 3);
    CHECK(answers[1].status == answer_status::moved);
  }
}

TEST_CASE_FIXTURE(moving_master, "slot moves: direct reads end with the freeze") {
  auto reader = replica_reader{nullptr};
  const auto serves = [&](slot in) {
    reader.publish(core.state(), {}, nullptr);
    auto batch = read_batch{now, {}};
    return direct_rows{batch, {&reader, in}, {}}.is_open();
  };
  CHECK(serves(moving_slots.last));
  ask(slot_move_record{1, move_step::freeze, moving_slots});
  CHECK(!serves(moving_slots.last));
  settle();
  CHECK(!serves(moving_slots.last));
  reply_to(slot_move_record{1, move_step::drop, moving_slots});
  CHECK(!serves(moving_slots.last));
  CHECK(serves(moving_slots.last.next()));
}

TEST_CASE_FIXTURE(moving_master, "slot moves: a row that was loaded before is not kept") {
  rows.cold = true;
  out = core.read(some_read(read_level::lease), now);
  const auto asked = out.loads.at(0);
  reply_to(slot_move_record{1, move_step::freeze, moving_slots});
  reply_to(slot_move_record{1, move_step::drop, moving_slots});
  reply_to(slot_move_record{2, move_step::receive, moving_slots});
  reply_to(slot_move_record{2, move_step::own, moving_slots, 0, 500});
  out = core.rows_loaded({{asked, {row{1, 1, 0, "old"}}}}, now);
  CHECK(!out.reads_taken);
  out = core.read(some_read(read_level::lease), now);
  CHECK(out.loads.size() == 1);
}

TEST_CASE_FIXTURE(moving_master, "slot moves: the new owner knows replies and versions") {
  write(1);
  settle();
  auto page = reply_to(slot_export{export_kind::clients, moving_slots, {}, 1'000}).page;
  auto target = moving_master{};
  target.reply_to(slot_move_record{1, move_step::freeze, moving_slots});
  target.reply_to(slot_move_record{1, move_step::drop, moving_slots});
  page.move = 2;
  target.reply_to(page);
  target.reply_to(slot_move_record{2, move_step::own, moving_slots, 0, 500});
  target.write(1);
  CHECK(target.out.append.empty());
  CHECK(target.answers.back().reply == "done");
  target.write(2);
  target.settle();
  CHECK(target.answers.back().version_base == 500);
  CHECK(
    target.store.get(slot{0}, "k")->version
    == 500 + target.answers.back().at.seq.value());
}

TEST_CASE_FIXTURE(moving_master, "slot moves: a scan that ends early yields no page") {
  write(1, "a");
  write(2, "b");
  settle();
  ask(slot_export{export_kind::rows, moving_slots, reply_to(prepare_move{}).next, 1'000});
  const auto status_with = [&](std::size_t count) {
    const auto rows = short_scans{store.snapshot(), count};
    return decode_slot_reply(read_as_of(out.cold_reads.at(0), nullptr, rows).reply)
      ->status;
  };
  CHECK(status_with(0) == slot_status::incomplete);
  CHECK(status_with(1) == slot_status::incomplete);
  CHECK(status_with(2) == slot_status::done);
}

TEST_CASE_FIXTURE(moving_master, "slot moves: a target counts what it has received") {
  reply_to(slot_move_record{1, move_step::freeze, moving_slots});
  reply_to(slot_move_record{1, move_step::drop, moving_slots});
  const auto wanted = slot_census{{{slot{0}, {}}, {slot{10}, {}}, 6}};
  CHECK(reply_to(wanted).status == slot_status::refused);
  auto page = slot_move_record{2, move_step::receive, moving_slots};
  page.data.rows = {{slot{3}, {{"a", row{1, 5, 0, "old"}}, {"b", row{1, 6, 0, "new"}}}}};
  CHECK(reply_to(page).offers_census());
  auto old = row_census{};
  old.add(slot{3}, "a", row{1, 5, 0, "old"});
  CHECK(reply_to(wanted).digest() == old.digest);
}

TEST_CASE_FIXTURE(
  receiving_master, "slot moves: only the next page may follow a pending one") {
  CHECK(is_busy_for(page(0)));
  CHECK(is_busy_for(page(2)));
  CHECK(is_busy_for(slot_move_record{3, move_step::receive, moving_slots, 1}));
  CHECK(is_busy_for(slot_move_record{2, move_step::own, moving_slots}));
  for (std::uint64_t i = 1; i < move_pages_max; ++i)
    CHECK(!is_busy_for(page(i)));
  CHECK(is_busy_for(page(move_pages_max)));
  settle();
  CHECK(count_of(answer_status::ok) == move_pages_max);
  CHECK(core.state().slots.last.page == move_pages_max - 1);
}

TEST_CASE_FIXTURE(
  receiving_master, "slot moves: a page is confirmed when it is applied") {
  const auto first = end_of(*this).seq;
  ask(page(1));
  sync();
  acked(2, first.value());
  REQUIRE(out.apply);
  REQUIRE(!store.apply(*out.apply));
  out = core.applied_to(first, now);
  note();
  CHECK(count_of(answer_status::ok) == 1);
  settle();
  CHECK(count_of(answer_status::ok) == 2);
}

TEST_CASE_FIXTURE(
  receiving_master, "slot moves: a master that steps down returns all pages") {
  ask(page(1));
  ask(page(2));
  hear(2, 3, vote_reply{false}); // Of a later epoch.
  note();
  CHECK(count_of(answer_status::not_master) == 3);
}

} // namespace troupe::storage::test
