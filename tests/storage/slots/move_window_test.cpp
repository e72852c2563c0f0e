#include "storage/catalog/genesis.hpp"
#include "storage/model/slot_ownership.hpp"
#include "storage/slots/slot_mover.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include <doctest/doctest.h>

namespace troupe::storage::test {
namespace {

using namespace std::chrono_literals;

/// A mover that is 60 ms away from both shards, in virtual time. A step takes another round trip,
/// for its replication. The source has one page of rows in each of 128 slots.
struct distant_move {
  using rows_by_place = std::map<row_place, row>;

  static constexpr auto one_way = duration{30ms};
  static constexpr auto target_id = shard_id{2};

  mover_config config;
  rows_by_place source;
  rows_by_place target;
  slot_ownership target_slots;
  slot_entries catalog{{initial_slots(2)}, 1};
  bool target_is_old = false;   ///< It runs release 0.4.
  duration first_page_delay{};  ///< Lets the other pages of a round overtake the first.
  bool loses_an_answer = false; ///< That to the first of several questions, once.
  std::optional<std::uint64_t> lost_page; ///< Confirmed but not stored in the first move.
  bool has_writer = false; ///< Rows change before each request, until the freeze.

  std::size_t refusal_count = 0;
  std::map<std::uint64_t, std::size_t>
    questions_max; ///< At once, by the number of the move.

  distant_move() {
    fill(8, 32'000);
    catalog.wanted = with_owner(catalog.plan.owners, {slot{0}, slot{127}}, target_id);
  }

  void fill(int rows_per_slot, std::size_t row_bytes) {
    source.clear();
    for (std::uint16_t in = 0; in < 128; ++in)
      for (auto i = 0; i < rows_per_slot; ++i)
        source[{slot{in}, std::to_string(i)}] = row{1, 5, 0, std::string(row_bytes, 'v')};
  }

  /// Moves the slots, and returns the rate in MiB/s.
  double run() {
    auto core = slot_mover{config};
    perform(core, core.mastership(true));
    while (!events_.empty()) {
      auto next = events_.extract(events_.begin());
      now_ = next.key();
      next.mapped()();
    }
    CHECK(catalog.plan.owners.ranges == catalog.wanted->ranges);
    CHECK((target == source));
    const auto bytes = source.size() * source.begin()->second.bytes.size();
    return static_cast<double>(bytes) / (1 << 20)
           / std::chrono::duration<double>{now_ - time_point{}}.count();
  }

private:
  void perform(slot_mover& core, slot_mover::output out) {
    if (out.read)
      return perform(core, core.entries_read(catalog));
    if (out.write) {
      REQUIRE(open_count_ == 0);
      catalog.plan = out.write->what;
      return perform(core, core.written(++catalog.version, now_));
    }
    for (auto& x : out.asks)
      send(core, std::move(x));
    auto& most = questions_max[catalog.plan.move_count];
    most = std::max(most, open_count_);
    if (out.wake_at != time_point::max())
      events_.emplace(out.wake_at, [this, &core] { perform(core, core.tick(now_)); });
  }

  void send(slot_mover& core, slot_mover::question x) {
    ++open_count_;
    const auto is_step = std::holds_alternative<slot_move_record>(x.what);
    const auto delay = is_step && x.index == 0 ? first_page_delay : duration{};
    events_.emplace(now_ + one_way + delay, [this, &core, is_step, x = std::move(x)] {
      events_.emplace(
        now_ + (is_step ? 3 : 1) * one_way,
        [this, &core, index = x.index, reply = execute(x)] {
          --open_count_;
          const auto is_lost
            = index == 0 && open_count_ > 0 && std::exchange(loses_an_answer, false);
          perform(
            core, is_lost ? core.failed("no answer", now_)
                          : core.answered(index, reply, {}, now_));
        });
    });
  }

  void change_a_row() {
    const auto number = changes_.rows.size();
    const auto in = slot{static_cast<std::uint16_t>(number * 37 % 128)};
    auto change = effect{std::to_string(number % 5), std::nullopt};
    if (number % 3 != 0)
      change.value = row{1, 6 + number, 0, std::string(100, 'w')};
    store(source, in, change);
    changes_.rows.push_back({in, {std::move(change)}});
  }

  static void store(rows_by_place& rows, slot in, const effect& x) {
    if (x.value)
      rows[{in, x.key}] = *x.value;
    else
      rows.erase({in, x.key});
  }

  slot_reply execute(const slot_mover::question& x) {
    for (auto i = 0; has_writer && i < 16; ++i)
      change_a_row();
    if (const auto* wanted = std::get_if<slot_export>(&x.what))
      return export_page(*wanted);
    if (const auto* census = std::get_if<slot_census>(&x.what))
      return count(census->rows);
    const auto* step = std::get_if<slot_move_record>(&x.what);
    if (step != nullptr && x.to == target_id)
      return take(*step);
    if (step != nullptr && step->step == move_step::freeze)
      has_writer = false;
    return {.next = {.after = lsn{changes_.rows.size()}}};
  }

  [[nodiscard]] slot_reply export_page(const slot_export& x) const {
    auto result = slot_reply{.next = x.from};
    if (x.what == export_kind::changes) {
      for (auto i = x.from.after.value(); i < changes_.rows.size(); ++i)
        result.page.data.rows.push_back(changes_.rows[i]);
      result.next.after = lsn{changes_.rows.size()};
    }
    if (x.what != export_kind::rows)
      return result;
    auto bytes = std::size_t{0};
    auto i = source.lower_bound(std::max(x.from.row, row_place{x.slots.first, {}}));
    for (; i != source.end() && i->first.in.slot <= x.slots.last; ++i) {
      bytes += i->second.bytes.size();
      if (bytes > x.bytes_max && !result.page.data.rows.empty()) {
        result.more = true;
        result.next.row = i->first;
        break;
      }
      result.page.data.rows.push_back(
        {i->first.in.slot, {effect{i->first.key, i->second}}});
    }
    return result;
  }

  [[nodiscard]] slot_reply count(const row_span& x) const {
    auto census = row_census{};
    for (auto i = target.lower_bound(x.from); i != target.lower_bound(x.end); ++i)
      if (i->second.version < x.version_end)
        census.add(i->first.in, i->first.key, i->second);
    return {.version_max = census.digest};
  }

  slot_reply take(const slot_move_record& x) {
    if (target_slots.judge(x) != slot_ownership::verdict::next) {
      ++refusal_count;
      return {.status = slot_status::refused};
    }
    target_slots.last = {x.move, x.step, x.slots, x.page};
    if (x.step == move_step::drop)
      target.clear();
    if (x.move > 1 || x.page != lost_page)
      for (const auto& each : x.data.rows)
        for (const auto& change : each.effects)
          store(target, each.in, change);
    return {.more = x.step == move_step::receive && !target_is_old};
  }

  slot_data changes_; // The source's log, with one row in each record.
  time_point now_{};
  std::multimap<time_point, std::function<void()>> events_;
  std::size_t open_count_ = 0;
};

} // namespace

TEST_CASE_FIXTURE(distant_move, "slot_mover: a window copies 4 MiB/s at 60 ms") {
  CHECK(run() > 4.0);
  CHECK(questions_max.at(1) == config.window_bytes.bytes / config.page_bytes.bytes);
}

TEST_CASE_FIXTURE(
  distant_move, "slot_mover: one page copies less than 1 MiB/s at 60 ms") {
  config.window_bytes = config.page_bytes;
  CHECK(run() < 1.0);
}

TEST_CASE_FIXTURE(distant_move, "slot_mover: the rate limits the window") {
  config.rate = mib(1);
  const auto rate = run();
  CHECK(rate > 0.8);
  CHECK(rate < 1.0);
  CHECK(questions_max.at(1) == 2);
}

TEST_CASE_FIXTURE(distant_move, "slot_mover: large rows make a window of fewer pages") {
  config.page_bytes = kib(1);
  config.window_bytes = kib(8);
  fill(2, 4'000);
  run();
  CHECK(questions_max.at(1) == 2);
}

TEST_CASE_FIXTURE(distant_move, "slot_mover: pages that overtake others are sent again") {
  fill(8, 100);
  config.page_bytes = kib(1); // Pages end within slots.
  first_page_delay = 1ms;
  run();
  CHECK(refusal_count > 0);
  CHECK(catalog.plan.move_count == 1);
}

TEST_CASE_FIXTURE(distant_move, "slot_mover: rows change between the pages of a round") {
  fill(8, 100);
  config.page_bytes = kib(1);
  has_writer = true;
  SUBCASE("that arrive in order") {}
  SUBCASE("that are sent again") { first_page_delay = 1ms; }
  run();
  CHECK(catalog.plan.move_count == 1);
  CHECK(questions_max.at(1) > 1);
}

TEST_CASE_FIXTURE(distant_move, "slot_mover: each page of a round has a census") {
  lost_page = 2; // The second page of the second round.
  run();
  CHECK(catalog.plan.move_count == 2);
}

TEST_CASE_FIXTURE(
  distant_move, "slot_mover: a target of release 0.4 gets one page at a time") {
  target_is_old = true;
  run();
  CHECK(questions_max.at(1) == 1);
}

TEST_CASE_FIXTURE(distant_move, "slot_mover: the attempt after a failure has no window") {
  loses_an_answer = true;
  run();
  CHECK(questions_max.at(1) == 2);
  CHECK(questions_max.at(2) == 1);
}

} // namespace troupe::storage::test
