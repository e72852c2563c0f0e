#include "storage/model/families.hpp"
#include "storage/replica/row_index.hpp"
#include "storage/replica/row_loads.hpp"
#include "storage/replica/row_table.hpp"
#include "storage/store/memory_store.hpp"
#include "tests/storage/model/records.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include <doctest/doctest.h>

namespace troupe::storage::test {
namespace {

const auto rows_slot = slot{7}; // The slot that `make_write` uses.

/// Counts the rows that are read.
class counting_view final : public row_view {
public:
  explicit counting_view(const row_view& of) : of_{&of} {}

  [[nodiscard]] std::optional<row>
  get(slot_space in, std::string_view key) const override {
    ++count;
    return of_->get(in, key);
  }
  void
  scan(slot_space in, std::string_view from, const row_visitor& visit) const override {
    of_->scan(in, from, visit);
  }

  mutable std::size_t count = 0;

private:
  const row_view* of_;
};

struct row_table_fixture {
  explicit row_table_fixture(std::size_t bytes_max = 1'000'000) : rows{view, bytes_max} {}

  record_ptr add(record_ptr x) {
    rows.add(*x);
    return x;
  }
  /// The store applies a record that was added.
  void apply(const record_ptr& x) {
    auto batch = apply_batch{};
    batch.records = {x};
    REQUIRE(!store.apply(batch));
    rows.stored(*x);
    rows.settle();
  }
  [[nodiscard]] std::optional<row> get(slot_space in, std::string_view key) {
    return rows_at_hand{rows}.get(in, key);
  }
  /// Returns the value of a row, "none" if it does not exist.
  [[nodiscard]] std::string value_of(std::string_view key) {
    auto found = get(rows_slot, key);
    return found ? found->bytes : "none";
  }
  [[nodiscard]] bool in_memory(std::string_view key) const {
    return rows.find(rows_slot, key) != nullptr;
  }

  memory_store store;
  counting_view view{store};
  row_table rows;
};

record_ptr row_deletion(std::uint64_t seq, std::string key) {
  auto x = write_record{};
  x.request.number = seq;
  x.in = rows_slot;
  x.effects = {{std::move(key), std::nullopt}};
  return make_record(1, seq, x);
}

TEST_CASE_FIXTURE(
  row_table_fixture, "row_table: changes stand before the rows of the store") {
  apply(make_write(1, 1, "k", "stored"));
  CHECK(value_of("k") == "stored");
  add(make_write(1, 2, "k", "newer"));
  CHECK(value_of("k") == "newer");
  add(row_deletion(3, "k"));
  CHECK(value_of("k") == "none");
}

TEST_CASE_FIXTURE(
  row_table_fixture, "row_table: a change is pending until the store has it") {
  auto first = add(make_write(1, 1, "k", "a"));
  auto second = add(make_write(1, 2, "k", "b"));
  apply(first);
  CHECK(rows.pending(rows_slot, "k") == lsn{2});
  CHECK(value_of("k") == "b");
  apply(second);
  CHECK(rows.pending(rows_slot, "k") == lsn{0});
  CHECK(value_of("k") == "b");
}

TEST_CASE_FIXTURE(
  row_table_fixture, "row_table: the store is asked for a row only once") {
  apply(make_write(1, 1, "k", "v"));
  CHECK(!in_memory("k"));
  CHECK(value_of("k") == "v");
  CHECK(value_of("absent") == "none");
  CHECK(view.count == 2);
  CHECK(value_of("k") == "v");
  CHECK(value_of("absent") == "none");
  CHECK(view.count == 2);
  apply(add(make_write(1, 2, "new", "v")));
  CHECK(value_of("new") == "v");
  CHECK(view.count == 2);
}

TEST_CASE_FIXTURE(
  row_table_fixture, "row_table: remembers that a slot has no families, until it has") {
  const auto fields = slot_space{rows_slot, space::fields};
  CHECK(!get(fields, last_family_key));
  CHECK(!get(fields, last_family_key));
  CHECK(view.count == 1);
  auto write = write_record{};
  write.in = rows_slot;
  write.effects
    = {{std::string{last_family_key}, row{0, 1, 0, "familyid"}, space::fields}};
  SUBCASE("by a write") { add(make_record(1, 1, write)); }
  SUBCASE("when it returns from another shard") {
    rows.forget({slot{0}, rows_slot});
    apply(make_record(1, 1, write));
  }
  CHECK(get(fields, last_family_key));
}

TEST_CASE_FIXTURE(
  row_table_fixture, "row_table: the end of a family hides its rows at once") {
  const auto fields = slot_space{rows_slot, space::fields};
  auto write = write_record{};
  write.in = rows_slot;
  for (const auto* key : {"familyid1", "familyid2", "familyid3", "familyie1"})
    write.effects.push_back({key, row{0, 1, 0, "v"}, space::fields});
  apply(make_record(1, 1, write));
  CHECK(get(fields, "familyid1")); // Is now in memory, and the third one is not.
  write.effects = {{"familyid2", row{0, 2, 0, "new"}, space::fields}};
  const auto change = add(make_record(1, 2, write));
  write.effects = {end_of_family("familyid")};
  const auto end = add(make_record(1, 3, write));

  for (const auto* key : {"familyid1", "familyid2", "familyid3"}) {
    CAPTURE(key);
    CHECK(!get(fields, key));
    REQUIRE(rows.find(fields, key) != nullptr);
    CHECK(rows.pending(fields, key) == lsn{3});
  }
  CHECK(get(fields, "familyie1"));
  apply(change);
  CHECK(!get(fields, "familyid2"));
  apply(end);
  CHECK(!get(fields, "familyid2"));
}

TEST_CASE_FIXTURE(
  row_table_fixture, "row_table: a family that is written again has only its new rows") {
  const auto fields = slot_space{rows_slot, space::fields};
  const auto field = [](const char* key) {
    return effect{key, row{0, 1, 0, "v"}, space::fields};
  };
  auto write = write_record{};
  write.in = rows_slot;
  write.effects = {field("familyid1")};
  apply(add(make_record(1, 1, write)));
  write.effects = {field("familyid2"), end_of_family("familyid"), field("familyid3")};
  const auto again = add(make_record(1, 2, write));
  SUBCASE("before the store has them") {}
  SUBCASE("afterwards") { apply(again); }
  CHECK(!get(fields, "familyid1"));
  CHECK(!get(fields, "familyid2"));
  CHECK(get(fields, "familyid3"));
}

TEST_CASE_FIXTURE(row_table_fixture, "row_table: a patch changes the row that was read") {
  auto write = write_record{};
  write.in = rows_slot;
  write.effects = {{"k", row{1, 7, 0, "front-old-back"}}};
  apply(make_record(1, 1, write));
  CHECK(value_of("k") == "front-old-back");
  write.effects = {{"k", row{1, 8, 99, "newer"}, space::keys, row_patch{7, 6, 5}}};
  add(make_record(1, 2, write));
  CHECK(get(rows_slot, "k") == row{1, 8, 99, "front-newer-back"});
}

TEST_CASE("row_table: when full, it drops old rows, but not one that is read") {
  constexpr auto bytes_max = std::size_t{200'000};
  auto x = row_table_fixture{bytes_max};
  x.apply(x.add(make_write(1, 1, "often")));
  x.add(make_write(1, 2, "pending", "new"));
  for (auto i = 0; i < 20'000; ++i) {
    REQUIRE(x.value_of(std::to_string(i)) == "none");
    REQUIRE(x.in_memory("often"));
  }
  CHECK(x.value_of("pending") == "new");
  CHECK(x.view.count == 20'000);
  CHECK(x.rows.index()->bytes() <= bytes_max);
  CHECK(x.rows.index()->bytes() > bytes_max - 200);
  CHECK(x.rows.index()->retired_bytes() < 5'000);
  CHECK(x.rows.index()->longest_search() < 100);
}

// The first hash of each slot has the same id, so its fields have the same keys everywhere.
TEST_CASE("row_table: equal keys in many slots are found as fast as others") {
  auto x = row_table_fixture{std::size_t{1} << 30};
  for (auto i = std::uint16_t{0}; i < 4'000; ++i)
    x.rows.keep(slot{i}, "field", std::nullopt);
  CHECK(x.rows.index()->size() == 4'000);
  CHECK(x.rows.index()->longest_search() < 100);
}

TEST_CASE("row_table: a stalled reader congests it, until it goes on") {
  auto x = row_table_fixture{};
  const auto value = std::string(std::size_t{1} << 20, 'v');
  auto seq = std::uint64_t{0};
  {
    const auto stalled = read_section{};
    x.add(make_write(1, ++seq, "k", "first"));
    const auto* seen = x.rows.find(rows_slot, "k");
    while (!x.rows.is_congested() && seq < 100) {
      x.add(make_write(1, ++seq, "k", value));
      x.rows.settle();
    }
    CHECK(seq == 66);
    CHECK(seen->value()->bytes == "first");
  }
  x.rows.settle();
  CHECK(x.rows.index()->retired_bytes() == 0);
}

TEST_CASE("row_table: without room, only pending rows are in memory") {
  auto x = row_table_fixture{0};
  auto first = x.add(make_write(1, 1, "k", "v"));
  CHECK(x.in_memory("k"));
  x.apply(first);
  CHECK(!x.in_memory("k"));
  CHECK(x.value_of("k") == "v");
  CHECK(!x.in_memory("k"));
}

TEST_CASE_FIXTURE(
  row_table_fixture,
  "row_table: a scan merges its rows with those of the store in their order") {
  auto stored = write_record{};
  stored.in = rows_slot;
  for (const auto* key : {"a", "d", "f", "s"})
    stored.effects.push_back({key, row{1, 1, 0, "stored"}});
  apply(make_record(1, 1, stored));
  stored.in = slot{8};
  apply(make_record(1, 2, stored));
  CHECK(value_of("a") == "stored"); // Is now in memory as well.
  CHECK(value_of("e") == "none");
  add(make_write(1, 4, "b", "pending"));
  add(make_write(1, 5, "d", "pending"));
  add(make_write(1, 6, "z\xff", "pending"));
  add(row_deletion(7, "f"));

  auto scanned = [&](std::string_view from, std::size_t count_max) {
    auto result = std::string{};
    auto count = std::size_t{0};
    rows.scan(rows_slot, from, [&](auto key, const row& value) {
      result.append(key).append("=").append(value.bytes).append(" ");
      return ++count < count_max;
    });
    return result;
  };
  CHECK(scanned("", 9) == "a=stored b=pending d=pending s=stored z\xff=pending ");
  CHECK(scanned("b", 9) == "b=pending d=pending s=stored z\xff=pending ");
  CHECK(scanned("c", 1) == "d=pending ");
  CHECK(scanned("a", 1) == "a=stored ");
  CHECK(scanned("b", 1) == "b=pending ");
  CHECK(scanned("y", 1) == "z\xff=pending ");
  CHECK(scanned("zz", 9) == "z\xff=pending ");
  CHECK(scanned("\xff", 9).empty());
}

} // namespace
} // namespace troupe::storage::test
