/// The changes that a store has in memory only.
#include "actors/base/random.hpp"
#include "storage/model/row_census.hpp"
#include "storage/store/memory_store.hpp"
#include "tests/storage/store/contract.hpp"
#include "tests/storage/store/rocksdb_world.hpp"

#include <algorithm>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::test {
namespace {

constexpr auto mixed_slot_count = 4;

slot slot_number(std::uint64_t x) { return slot{static_cast<std::uint16_t>(x)}; }

std::string everything_in(const row_view& rows) {
  auto result = std::string{};
  for (auto i = 0; i < mixed_slot_count; ++i)
    for (const auto of : {space::keys, space::fields})
      rows.scan({slot_number(i), of}, {}, [&](std::string_view key, const row& x) {
        result
          += fmt::format("{} {} {} {} {}\n", i, key, x.version, x.expire_at_ms, x.bytes);
        return true;
      });
  return result;
}

/// Applies random changes of all kinds to a store and to a model.
class mixed_changes {
public:
  explicit mixed_changes(std::uint64_t seed) : random_{seed} {}

  void step() {
    for (auto i = random_.below(8); i < 8; ++i)
      add();
    t_.log.apply_rest(t_.rows());
    const auto kind = random_.below(40);
    if (kind < 4) {
      REQUIRE(t_.rows().flush());
    } else if (kind == 4) {
      REQUIRE(t_.rows().compact({}));
    } else if (kind == 5) {
      earlier_.reset();
      t_.crash();
      if (t_.rows().load()->at != t_.log.end())
        t_.log.apply_rest(t_.rows());
    } else if (kind < 9) {
      earlier_ = t_.rows().snapshot();
      earlier_text_ = everything_in(model_);
    } else if (kind < 16) {
      compare_expired(random_.below(12));
    }
    compare_rows();
    compare_census();
  }

private:
  void add() {
    const auto in = slot_number(random_.below(mixed_slot_count));
    const auto what
      = random_.below(60) == 0
          ? record_payload{slot_move_record{++count_, move_step::drop, {in, in}}}
          : record_payload{write_of(in, some_effects(in))};
    REQUIRE(!model_.apply({{t_.log.add(what)}, {}}));
  }

  std::string some_family() { return fmt::format("family-{}", random_.below(3)); }

  row_place some_place(slot in) {
    if (random_.chance(0.5))
      return {in, std::to_string(random_.below(12))};
    auto key = some_family();
    return {{in, space::fields}, key + std::to_string(random_.below(6))};
  }

  std::vector<effect> some_effects(slot in) {
    const auto kind = random_.below(100);
    if (kind < 5)
      return {end_of_family(some_family())};
    if (kind == 5) { // Large enough to be deleted as a range.
      auto result = std::vector<effect>{};
      for (const auto family = some_family(); result.size() < 300;)
        result.push_back({family + std::to_string(result.size()), row{}, space::fields});
      return result;
    }
    const auto [where, key] = some_place(in);
    if (kind < 25)
      return {{key, std::nullopt, where.space}};
    const auto expires = where.space == space::keys && random_.chance(0.6);
    auto result
      = effect{key, row{1, ++count_, expires ? random_.below(12) : 0, {}}, where.space};
    result.value->bytes
      = std::string(random_.below(9), static_cast<char>('a' + count_ % 26));
    if (const auto old = model_.get(where, key); old && kind < 60) {
      const auto third = static_cast<std::uint32_t>(old->bytes.size() / 3);
      result.patch = row_patch{old->version, third, third};
    }
    return {result};
  }

  void compare_rows() {
    REQUIRE(everything_in(t_.rows()) == everything_in(model_));
    if (earlier_)
      REQUIRE(everything_in(*earlier_) == earlier_text_);
    for (auto i = 0; i < 10; ++i) {
      const auto [in, key] = some_place(slot_number(random_.below(mixed_slot_count)));
      REQUIRE(t_.rows().get(in, key) == model_.get(in, key));
    }
  }

  void compare_census() {
    auto span = row_span{};
    span.from = some_place(slot_number(random_.below(mixed_slot_count)));
    span.end = some_place(slot_number(random_.below(mixed_slot_count)));
    if (span.end < span.from)
      std::swap(span.from, span.end);
    span.version_end = random_.below(2 * count_ + 1);
    REQUIRE(t_.rows().snapshot()->census(span) == model_.census(span));
    if (earlier_) // The base class counts by a scan.
      REQUIRE(earlier_->census(span) == earlier_->row_view::census(span));
  }

  void compare_expired(std::uint64_t wall_ms) {
    const auto next_ms = t_.rows().next_expiry_ms();
    const auto few = t_.rows().find_expired(wall_ms, 2).value();
    const auto all = t_.rows().find_expired(wall_ms, 9'999).value();
    REQUIRE(all.rows == model_.find_expired(wall_ms, 9'999)->rows);
    REQUIRE((all.rows.empty() || next_ms <= wall_ms));
    REQUIRE((few.has_more || few.rows == all.rows));
  }

  random_source random_;
  store_contract<rocksdb_world> t_;
  memory_store model_;
  std::uint64_t count_ = 0;
  std::unique_ptr<row_view> earlier_;
  std::string earlier_text_;
};

} // namespace

TEST_CASE("rocksdb_store: buffers and files together show what a model shows") {
  for (auto seed = std::uint64_t{1}; seed <= 3; ++seed) {
    CAPTURE(seed);
    auto changes = mixed_changes{seed};
    for (auto i = 0; i < 300; ++i)
      changes.step();
  }
}

TEST_CASE("rocksdb_store: scans, digests and searches write no file") {
  auto t = store_contract<rocksdb_world>{};
  t.write(here, {put("a", "1"), put_until("b", 5)});
  CHECK(scanned(t.rows(), here) == "a=1 b=x ");
  CHECK(t.rows().digest_of_now()() != 0);
  CHECK(expired(t.rows(), 5) == "b ");
  CHECK(t.rows().try_get(here, "a").value.has_value());
  CHECK(t.rows().files().empty());
  CHECK(t.rows().buffered_bytes() > 0);
  REQUIRE(t.rows().flush());
  REQUIRE(t.rows().flush());
  CHECK(t.rows().files().size() == 1);
  CHECK(t.rows().buffered_bytes() == 0);
}

TEST_CASE("rocksdb_store: old versions of a large row are freed without a flush") {
  const auto engine = storage::rocksdb_engine{{}};
  const auto directory = temporary_directory{};
  const auto rows = engine.open_store(directory.path()).value();
  auto first = std::unique_ptr<row_view>{};
  const auto value
    = [](std::uint64_t x) { return std::string(50'000, 'x') + std::to_string(x); };
  for (auto seq = std::uint64_t{1}; seq <= 200; ++seq) {
    REQUIRE(!rows->apply({{make_write(1, seq, "k", value(seq))}, {}}));
    if (seq == 1)
      first = rows->snapshot();
  }
  CHECK(engine.buffered_bytes() < 50 * value(1).size());
  CHECK(rows->files().empty());
  CHECK(rows->get(slot{7}, "k").value().bytes == value(200));
  CHECK(first->get(slot{7}, "k").value().bytes == value(1));
}

TEST_CASE("rocksdb_store: a patch of another row is damage, and nobody sees its batch") {
  auto t = store_contract<rocksdb_world>{};
  t.write(here, {put("a", "1")});
  auto patch = put("a", "2");
  patch.patch = row_patch{6, 1, 0};
  SUBCASE("another version") {}
  SUBCASE("no row") { patch.key = "none"; }
  const auto wrong = t.log.add(write_of(here, {put("b", "1"), patch}));
  CHECK(code_of(t.rows().apply({{wrong}, {}})) == ec::corrupt);
  CHECK(scanned(t.rows(), here) == "a=1 ");
  CHECK(!t.rows().flush());
}

TEST_CASE(
  "rocksdb_store: a flush spares the file that a crash has left under two names") {
  auto t = store_contract<rocksdb_world>{};
  t.write(here, {put("a", "1")});
  REQUIRE(t.rows().flush());
  std::filesystem::create_hard_link(
    t.rows().files().at(0).path, t.world.directory() + "/db-1/flush.partial");
  t.crash();
  t.write(here, {put("b", "2")});
  REQUIRE(t.rows().flush());
  t.crash();
  CHECK(scanned(t.rows(), here) == "a=1 b=2 ");
}

TEST_CASE("rocksdb_engine: the buffers of all stores stay within one budget") {
  const auto engine = storage::rocksdb_engine{small_stores()};
  auto directories = std::vector<temporary_directory>(5);
  auto stores = std::vector<std::shared_ptr<store>>{};
  for (const auto& x : directories)
    stores.push_back(engine.open_store(x.path()).value());
  const auto value = std::string(50'000, 'x');
  auto most = std::size_t{0};
  for (auto seq = std::uint64_t{1}; seq <= 60; ++seq)
    for (const auto& x : stores) {
      REQUIRE(!x->apply({{make_write(1, seq, std::to_string(seq), value)}, {}}));
      most = std::max(most, engine.buffered_bytes());
    }
  CHECK(most > small_stores().write_buffer_bytes / 2);
  CHECK(most <= small_stores().write_buffer_bytes);
  stores.clear();
  CHECK(engine.buffered_bytes() == 0);
}

} // namespace troupe::test
