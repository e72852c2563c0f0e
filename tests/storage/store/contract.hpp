/// What every store promises (`storage/model/store.hpp`), as tests that run against each.
///
/// A world supplies a store and its crashes:
///
///     struct world {
///       storage::store& rows();
///
///       // Ends the process without a flush and opens the store again.
///       void crash();
///     };
///
/// A test file names its world with TYPE_TO_STRING_AS and runs the suite with
/// TROUPE_TEST_STORE(world).
#pragma once

#include "actors/base/random.hpp"
#include "storage/model/row_scan.hpp"
#include "storage/model/store.hpp"
#include "tests/storage/model/records.hpp"

#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace troupe::test {

using namespace storage;
using storage::test::make_record;
using storage::test::make_write;

/// The log and the deduplication table that belong to a store.
class applied_log {
public:
  /// Adds a record with `payload`.
  record_ptr add(record_payload payload) {
    log_.push_back(make_record(1, log_.size() + 1, std::move(payload)));
    return log_.back();
  }

  /// Applies the records that `rows` does not have yet, as one batch.
  void apply_rest(store& rows) {
    auto batch = apply_batch{};
    batch.records.assign(log_.begin() + std::ptrdiff_t(applied_), log_.end());
    batch.dedup = dedup_.apply(batch.records);
    applied_ = log_.size();
    REQUIRE(!rows.apply(batch));
  }

  /// Continues after a crash. Checks what the store has against the log.
  void resume(store& rows) {
    auto found = rows.load();
    REQUIRE(found);
    applied_ = found->at.seq.value();
    REQUIRE(applied_ <= log_.size());
    auto expected = dedup_table{};
    (void)expected.apply(std::span{log_}.first(applied_));
    CHECK(found->at == (applied_ == 0 ? position{} : log_[applied_ - 1]->at));
    CHECK(found->dedup == expected);
    dedup_ = std::move(found->dedup);
  }

  [[nodiscard]] position end() const {
    return log_.empty() ? position{} : log_.back()->at;
  }

private:
  std::vector<record_ptr> log_;
  std::size_t applied_ = 0;
  dedup_table dedup_;
};

inline write_record write_of(slot in, std::vector<effect> effects) {
  auto result = write_record{};
  result.request = {{node_id{uuid{1, 2}}, incarnation{3}, 4}, 1};
  result.in = in;
  result.effects = std::move(effects);
  result.reply = "+OK\r\n";
  return result;
}

inline effect put(std::string key, std::string bytes) {
  return {std::move(key), row{1, 7, 0, std::move(bytes)}};
}

inline effect put_until(std::string key, std::uint64_t expire_at_ms) {
  return {std::move(key), row{1, 7, expire_at_ms, "x"}};
}

inline effect remove(std::string key) { return {std::move(key), std::nullopt}; }

/// Returns "key=bytes " for each row of `in` from `from` on, at most `count_max`.
inline std::string scanned(
  const row_view& rows, slot_space in, std::string_view from = {},
  std::size_t count_max = 99) {
  auto result = std::string{};
  auto count = std::size_t{0};
  rows.scan(in, from, [&](std::string_view key, const row& value) {
    result.append(key).append("=").append(value.bytes).append(" ");
    return ++count < count_max;
  });
  return result;
}

template <class World>
struct store_contract {
  World world;
  applied_log log;

  auto& rows() { return world.rows(); }
  void write(slot in, std::vector<effect> effects) {
    log.add(write_of(in, std::move(effects)));
    log.apply_rest(rows());
  }
  void crash() {
    world.crash();
    log.resume(rows());
  }
};

constexpr auto here = slot{7};
constexpr auto last_slot = slot{16'383};

TEST_CASE_TEMPLATE_DEFINE(
  "store: what was never written to knows nothing", World, contract_empty) {
  auto t = store_contract<World>{};
  auto found = t.rows().load();
  REQUIRE(found);
  CHECK(found->at == position{});
  CHECK(found->config == shard_config{});
  CHECK(found->slots.owned.empty());
  CHECK(found->dedup == dedup_table{});
  CHECK(!t.rows().get(here, "k"));
  CHECK(scanned(t.rows(), here).empty());
  auto flushed = t.rows().flush();
  REQUIRE(flushed);
  CHECK(*flushed == position{});
}

TEST_CASE_TEMPLATE_DEFINE(
  "store: a row comes back with every field", World, contract_row) {
  auto t = store_contract<World>{};
  constexpr auto max = ~std::uint64_t{0};
  const auto key = std::string{"zero \0 and \xff", 12};
  const auto full = row{255, max, max - 1, std::string{"\0\xff\0", 3}};
  t.write(here, {{key, full}, {"", row{}}});
  CHECK(t.rows().get(here, key) == full);
  CHECK(t.rows().get(here, "") == row{});
  CHECK(!t.rows().get(slot{8}, key));
  CHECK(!t.rows().get(here, key.substr(0, 5)));
}

TEST_CASE_TEMPLATE_DEFINE(
  "store: later effects replace and delete earlier ones", World, contract_replace) {
  auto t = store_contract<World>{};
  t.write(here, {put("a", "1"), put("b", "1"), put("c", "1")});
  t.write(here, {put("a", "2"), remove("b"), remove("none")});
  CHECK(scanned(t.rows(), here) == "a=2 c=1 ");
  // The same within one batch.
  t.log.add(write_of(here, {remove("a"), put("d", "1")}));
  t.log.add(write_of(here, {put("a", "3"), remove("d")}));
  t.log.apply_rest(t.rows());
  CHECK(scanned(t.rows(), here) == "a=3 c=1 ");
}

TEST_CASE_TEMPLATE_DEFINE(
  "store: a scan goes through one slot in the order of bytes", World, contract_scan) {
  auto t = store_contract<World>{};
  t.write(here, {put("b", "1"), put("\xff\xff", "2"), put("", "3"), put("ba", "4")});
  t.write(here, {put("a\xff", "5"), put("longer than the others", "6")});
  t.write(slot{6}, {put("before", "x"), put("\xff", "x")});
  t.write(slot{8}, {put("", "x"), put("behind", "x")});
  t.write(slot{7 + 256}, {put("far", "x")});
  CHECK(
    scanned(t.rows(), here)
    == "=3 a\xff=5 b=1 ba=4 longer than the others=6 \xff\xff=2 ");
  CHECK(scanned(t.rows(), here, "b", 2) == "b=1 ba=4 ");
  CHECK(scanned(t.rows(), here, "b\x01") == "ba=4 longer than the others=6 \xff\xff=2 ");
  CHECK(scanned(t.rows(), here, "\xff\xff\x01").empty());
}

TEST_CASE_TEMPLATE_DEFINE(
  "store: equal keys in different spaces are different rows", World, contract_spaces) {
  auto t = store_contract<World>{};
  const auto apps = slot_space{here, space::app};
  t.write(here, {put("a", "1"), {"a", row{1, 7, 1'000, "2"}, space::app}});
  t.write(here, {put("b", "3")});
  CHECK(scanned(t.rows(), here) == "a=1 b=3 ");
  CHECK(scanned(t.rows(), apps) == "a=2 ");
  CHECK(t.rows().find_expired(1'000, 9)->rows == std::vector{row_place{apps, "a"}});
  t.write(here, {remove("a")});
  CHECK(!t.rows().get(here, "a"));
  CHECK(t.rows().get(apps, "a")->bytes == "2");
}

TEST_CASE_TEMPLATE_DEFINE(
  "store: the end of a family deletes its rows and no others", World, contract_family) {
  auto t = store_contract<World>{};
  const auto fields = slot_space{here, space::fields};
  const auto first = std::string{"\0\0\0\0\0\0\0\xff", family_id_bytes};
  const auto second = family_after(first);
  const auto field = [](const std::string& family, int number) {
    return effect{family + "f" + std::to_string(number), row{}, space::fields};
  };
  for (const auto count : {1, 100, 2'000}) { // RocksDB deletes the last ones as a range.
    CAPTURE(count);
    auto rows = std::vector{field(second, 1), effect{"last", row{}, space::fields}};
    for (auto i = 0; i < count; ++i)
      rows.push_back(field(first, i));
    t.write(here, rows);
    // The same batch has a change before the end, and changes of other rows behind it.
    t.log.add(write_of(here, {field(first, 0), field(first, count)}));
    t.log.add(write_of(here, {end_of_family(first), field(second, 2)}));
    t.log.add(write_of(slot{8}, {field(first, 3)}));
    t.log.apply_rest(t.rows());
    CHECK(scanned(t.rows(), fields) == fmt::format("{0}f1= {0}f2= last= ", second));
    CHECK(scanned(t.rows(), {slot{8}, space::fields}) == first + "f3= ");
    CHECK(!t.rows().get(fields, first + "f0"));
  }
}

TEST_CASE_TEMPLATE_DEFINE(
  "store: an expired row is found with its family", World, contract_expired_family) {
  auto t = store_contract<World>{};
  t.write(
    here, {{"h", row{owner_row, 7, 1'000, "familyid and more"}}, put_until("s", 1)});
  const auto found = t.rows().find_expired(1'000, 9);
  REQUIRE(found);
  CHECK(found->rows.size() == 2);
  CHECK(found->families == std::map<row_place, std::string>{{{here, "h"}, "familyid"}});
}

TEST_CASE_TEMPLATE_DEFINE(
  "store: the last slot's rows do not run into the store's own", World,
  contract_last_slot) {
  auto t = store_contract<World>{};
  t.write(last_slot, {put("\xff", "1")});
  CHECK(scanned(t.rows(), last_slot) == "\xff=1 ");
  CHECK(scanned(t.rows(), slot{0}).empty());
}

TEST_CASE_TEMPLATE_DEFINE(
  "store: a snapshot shows no later batch", World, contract_snapshot) {
  auto t = store_contract<World>{};
  t.write(here, {put("a", "1"), put("b", "1")});
  auto before = t.rows().snapshot();
  t.write(here, {put("a", "2"), remove("b"), put("c", "2")});
  CHECK(scanned(*before, here) == "a=1 b=1 ");
  CHECK(before->get(here, "b")->bytes == "1");
  CHECK(!before->get(here, "c"));
  CHECK(scanned(*t.rows().snapshot(), here) == "a=2 c=2 ");
}

TEST_CASE_TEMPLATE_DEFINE(
  "store: received rows are stored, and dropped slots lose all earlier ones", World,
  contract_moves) {
  const auto slots = slot_range{slot{20}, slot{21}};
  const auto receive = [&](std::uint64_t move, slot in, const std::string& key) {
    return slot_move_record{
      .move = move,
      .slots = slots,
      .data = {{{in, {{key, row{1, 5, 0, "v"}, space::fields}}}}, {}, {}}};
  };
  const auto has = [](store& rows, slot in, const std::string& key) {
    return rows.get({in, space::fields}, key).has_value();
  };
  auto t = store_contract<World>{};
  t.log.add(write_of(slot{22}, {put("neighbour", "1")}));
  t.log.add(receive(1, slot{21}, "stored before"));
  t.log.apply_rest(t.rows());
  CHECK(has(t.rows(), slot{21}, "stored before"));
  t.log.add(receive(1, slot{20}, "in the same batch"));
  t.log.add(slot_move_record{1, move_step::drop, slots});
  t.log.add(receive(2, slot{20}, "after the drop"));
  t.log.apply_rest(t.rows());
  REQUIRE(t.rows().flush());
  t.crash();
  CHECK(!has(t.rows(), slot{21}, "stored before"));
  CHECK(!has(t.rows(), slot{20}, "in the same batch"));
  CHECK(has(t.rows(), slot{20}, "after the drop"));
  CHECK(t.rows().get(slot{22}, "neighbour"));
  CHECK(t.rows().load()->slots.last == move_mark{2, move_step::receive, slots, 0});
}

TEST_CASE_TEMPLATE_DEFINE(
  "store: configuration, slots and replies come back after a crash", World,
  contract_load) {
  auto t = store_contract<World>{};
  auto config = shard_config{};
  config.members = {{replica_id{1}, node_id{uuid{0, 1}}, member_role::voter}};
  t.log.add(config);
  t.log.add(slot_own_record{{{slot{0}, slot{99}}}});
  t.log.apply_rest(t.rows());
  config.members.push_back({replica_id{2}, node_id{uuid{0, 2}}, member_role::learner});
  t.log.add(config);
  t.log.add(slot_own_record{{{{slot{200}, slot{200}}, 9}}});
  t.log.add(write_of(here, {put("a", "1")}));
  t.log.add(dedup_trim_record{node_id{uuid{8, 8}}, incarnation{2}, 9, {3, 5}});
  t.log.apply_rest(t.rows());
  REQUIRE(t.rows().flush());
  t.crash();
  auto found = t.rows().load();
  REQUIRE(found);
  CHECK(found->at == t.log.end());
  CHECK(found->config == config);
  CHECK(
    found->slots.owned
    == std::vector<owned_range>{{{slot{0}, slot{99}}}, {{slot{200}, slot{200}}, 9}});
  CHECK(found->dedup.client_count() == 1);
}

TEST_CASE_TEMPLATE_DEFINE(
  "store: the first record of each epoch comes back after a crash", World,
  contract_epochs) {
  auto t = store_contract<World>{};
  const auto apply = [&](std::vector<record_ptr> records) {
    REQUIRE(!t.rows().apply({std::move(records), {}}));
  };
  apply({make_write(1, 1), make_write(1, 2), make_write(4, 3)});
  apply({make_write(4, 4)});
  apply({make_write(6, 5)});
  const auto expected = std::vector<epoch_start>{
    {epoch{1}, lsn{1}}, {epoch{4}, lsn{3}}, {epoch{6}, lsn{5}}};
  CHECK(t.rows().load()->epochs == expected);
  REQUIRE(t.rows().flush());
  apply({make_write(7, 6)});
  t.world.crash();
  CHECK(t.rows().load()->epochs == expected);
}

TEST_CASE_TEMPLATE_DEFINE(
  "store: a client's row goes when its node lives again", World, contract_dedup) {
  auto t = store_contract<World>{};
  auto write = write_of(here, {put("a", "1")});
  t.log.add(write);
  t.log.apply_rest(t.rows());
  write.request.client.incarnation = incarnation{4};
  t.log.add(write);
  t.log.apply_rest(t.rows());
  REQUIRE(t.rows().flush());
  t.crash();
  CHECK(t.rows().load()->dedup.client_count() == 1);
}

TEST_CASE_TEMPLATE_DEFINE(
  "store: what was flushed survives a crash, whole batches at a time", World,
  contract_crash) {
  auto t = store_contract<World>{};
  t.write(here, {put("a", "1")});
  t.write(here, {put("a", "2"), put("b", "2")});
  auto flushed = t.rows().flush();
  REQUIRE(flushed);
  CHECK(*flushed == t.log.end());
  t.write(here, {put("a", "3"), remove("b")});
  t.crash();
  auto found = t.rows().load();
  REQUIRE(found);
  CHECK(found->at >= *flushed);
  CHECK(scanned(t.rows(), here) == (found->at == *flushed ? "a=2 b=2 " : "a=3 "));
  // The log has the rest.
  t.log.apply_rest(t.rows());
  t.write(here, {put("c", "4")});
  CHECK(scanned(t.rows(), here) == "a=3 c=4 ");
}

TEST_CASE_TEMPLATE_DEFINE(
  "store: many rows are read in their order, up to a limit", World, contract_many) {
  auto t = store_contract<World>{};
  auto places = std::vector<row_place>{};
  for (auto i = 0; i < 40; ++i) {
    places.push_back({here, std::to_string(i)});
    if (i % 3 != 2)
      t.write(here, {put(places.back().key, fmt::format("{:10}", i))});
    if (i == 25)
      REQUIRE(t.rows().flush());
  }
  t.write(here, {remove("3"), put("4", "0123456789")});
  const auto all = t.rows().get_many(places, 9'999);
  REQUIRE(all.size() == places.size());
  for (std::size_t i = 0; i < all.size(); ++i)
    CHECK(all[i] == t.rows().get(here, places[i].key));
  CHECK(t.rows().get_many(places, 21).size() == 5);
}

/// Returns "key " for each row found.
inline std::string
expired(store& rows, std::uint64_t wall_ms, std::size_t count_max = 99) {
  auto found = rows.find_expired(wall_ms, count_max);
  REQUIRE(found);
  auto result = std::string{};
  for (const auto& x : found->rows) {
    CHECK(x.in == here);
    result.append(x.key).append(" ");
  }
  return result;
}

TEST_CASE_TEMPLATE_DEFINE(
  "store: expired rows are found until they are deleted", World, contract_expiry) {
  auto t = store_contract<World>{};
  t.write(here, {put("for ever", "1")});
  CHECK(t.rows().next_expiry_ms() == no_expiry);
  t.write(here, {put_until("c", 3'000), put_until("a", 1'000), put_until("b", 2'000)});
  t.write(here, {put_until("a\xff", 70'000)});
  CHECK(t.rows().next_expiry_ms() == 1'000);
  CHECK(expired(t.rows(), 999).empty());
  CHECK(expired(t.rows(), 2'999) == "a b ");
  CHECK(expired(t.rows(), 69'999, 2) == "a b ");
  CHECK(t.rows().find_expired(69'999, 2)->has_more);
  CHECK_FALSE(t.rows().find_expired(69'999, 3)->has_more);
  CHECK(t.rows().find_expired(1'000, 9)->as_of == t.log.end().seq);
  REQUIRE(t.rows().flush());
  t.crash();
  CHECK(t.rows().next_expiry_ms() == 1'000);
  t.write(here, {remove("a"), remove("b")});
  CHECK(expired(t.rows(), 69'999) == "c ");
  CHECK(t.rows().next_expiry_ms() == 3'000);
  t.write(here, {remove("c")});
  CHECK(expired(t.rows(), 69'999).empty());
  CHECK(t.rows().next_expiry_ms() == 70'000);
}

TEST_CASE_TEMPLATE_DEFINE(
  "store: a row that was written anew expires at its new time", World,
  contract_new_expiry) {
  auto t = store_contract<World>{};
  t.write(here, {put_until("later", 1'000), put_until("never", 1'000)});
  t.write(here, {put_until("later", 5'000), put("never", "1")});
  CHECK(expired(t.rows(), 4'999).empty());
  CHECK(t.rows().next_expiry_ms() == 5'000);
  t.write(here, {put_until("sooner", 500)});
  CHECK(t.rows().next_expiry_ms() == 500);
  CHECK(expired(t.rows(), 5'000) == "sooner later ");
}

TEST_CASE_TEMPLATE_DEFINE(
  "store: an iterator jumps between generated ranges, in files and in memory", World,
  contract_iterator) {
  auto t = store_contract<World>{};
  auto random = random_source{1};
  const auto some_slot
    = [&] { return slot{static_cast<std::uint16_t>(random.below(9))}; };
  const auto some_key = [&] { return std::to_string(random.below(300)); };
  auto model = std::map<row_place, std::string>{};
  for (auto i = 1; i <= 2'000; ++i) {
    const auto in = some_slot();
    const auto key = some_key();
    const auto x = random.chance(0.3) ? remove(key) : put(key, fmt::format("{:200}", i));
    t.log.add(write_of(in, {x}));
    model.erase({in, key});
    if (x.value)
      model[{in, key}] = x.value->bytes;
    if (i % 700 == 0) {
      t.log.apply_rest(t.rows());
      REQUIRE(t.rows().flush());
    }
  }
  t.log.apply_rest(t.rows());
  const auto moment = t.rows().snapshot();
  t.write(here, {put("1 later", "x")});
  const auto rows = moment->iterate();
  for (auto i = 0; i < 300; ++i) {
    const auto in = slot_space{some_slot()};
    const auto from = some_key();
    const auto end = random.chance(0.2) ? std::string{} : some_key();
    auto found = rows->seek(in, from, end);
    for (auto x = model.lower_bound({in, from});
         x != model.end() && x->first.in == in && (end.empty() || x->first.key < end);
         ++x, found = rows->next()) {
      REQUIRE(found);
      REQUIRE(std::string{rows->key()} == x->first.key);
      REQUIRE(rows->value(true) == row{1, 7, 0, x->second});
      REQUIRE(rows->value(false) == row{1, 7, 0, {}});
    }
    REQUIRE_FALSE(found);
  }
}

} // namespace troupe::test

/// Runs the whole contract against `World`.
#define TROUPE_TEST_STORE(World)                                                         \
  TEST_CASE_TEMPLATE_INVOKE(contract_empty, World);                                      \
  TEST_CASE_TEMPLATE_INVOKE(contract_row, World);                                        \
  TEST_CASE_TEMPLATE_INVOKE(contract_replace, World);                                    \
  TEST_CASE_TEMPLATE_INVOKE(contract_many, World);                                       \
  TEST_CASE_TEMPLATE_INVOKE(contract_scan, World);                                       \
  TEST_CASE_TEMPLATE_INVOKE(contract_iterator, World);                                   \
  TEST_CASE_TEMPLATE_INVOKE(contract_spaces, World);                                     \
  TEST_CASE_TEMPLATE_INVOKE(contract_family, World);                                     \
  TEST_CASE_TEMPLATE_INVOKE(contract_expired_family, World);                             \
  TEST_CASE_TEMPLATE_INVOKE(contract_last_slot, World);                                  \
  TEST_CASE_TEMPLATE_INVOKE(contract_snapshot, World);                                   \
  TEST_CASE_TEMPLATE_INVOKE(contract_load, World);                                       \
  TEST_CASE_TEMPLATE_INVOKE(contract_moves, World);                                      \
  TEST_CASE_TEMPLATE_INVOKE(contract_epochs, World);                                     \
  TEST_CASE_TEMPLATE_INVOKE(contract_expiry, World);                                     \
  TEST_CASE_TEMPLATE_INVOKE(contract_new_expiry, World);                                 \
  TEST_CASE_TEMPLATE_INVOKE(contract_dedup, World);                                      \
  TEST_CASE_TEMPLATE_INVOKE(contract_crash, World)
