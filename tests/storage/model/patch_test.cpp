#include "actors/base/random.hpp"
#include "storage/model/families.hpp"
#include "storage/model/patch.hpp"
#include "storage/model/record_bytes.hpp"
#include "storage/store/memory_store.hpp"
#include "tests/storage/model/records.hpp"

#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::storage::test {
namespace {

/// A store with the row "k", whose version is 1.
struct patched_store {
  const slot in{7};
  memory_store store;

  explicit patched_store(const std::string& bytes = std::string(1'000, 'v')) {
    REQUIRE(!store.apply({{make_write(1, 1, "k", bytes)}, {}}));
  }

  /// Both ways to patches must have the same result.
  [[nodiscard]] evaluation patched(const conditional_write& write) const {
    auto result = evaluate(write, in, store);
    make_patches(result, in, store);
    auto direct = evaluate_to_patches(write, in, store);
    make_patches(direct, in, store);
    CHECK(direct.effects == result.effects);
    CHECK(direct.reply == result.reply);
    return result;
  }

  [[nodiscard]] effect logged(const row& next) const {
    return patched({{{"k", has_version{1}}}, {{"k", next}}, "", ""}).effects.at(0);
  }

  [[nodiscard]] record_ptr record_with(const effect& x, std::uint64_t at = 2) const {
    auto write = write_record{};
    write.in = in;
    write.effects = {x};
    return std::make_shared<const record>(position{epoch{1}, lsn{at}}, write);
  }
};

std::string two_letter_text(random_source& random, std::uint64_t size_max) {
  auto result = std::string(random.below(size_max), 'a');
  for (auto& c : result)
    c = random.chance(0.1) ? 'b' : c;
  return result;
}

} // namespace

TEST_CASE("patch: the store has the row that the evaluation has made") {
  auto random = random_source{1};
  auto patch_count = 0;
  for (auto i = 0; i < 1'000; ++i) {
    const auto front = two_letter_text(random, 100);
    const auto back = two_letter_text(random, 100);
    const auto text
      = [&] { return two_letter_text(random, 50).insert(0, front).append(back); };
    auto shard = patched_store{text()};
    const auto next = row{9, 2, 77, text()};
    const auto change = shard.logged(next);
    patch_count += change.patch ? 1 : 0;
    CHECK(new_size_of(change) == next.bytes.size());
    const auto received = decode_record(encoded(*shard.record_with(change)));
    REQUIRE(received);
    REQUIRE(!shard.store.apply({{*received}, {}}));
    REQUIRE(shard.store.get(shard.in, "k") == next);
  }
  CHECK(patch_count > 800);
  CHECK(patch_count < 1'000);
}

TEST_CASE("patch: a renewal has the same size for any value") {
  for (const auto size : {patch_keeps_min, std::size_t{1} << 20}) {
    const auto bytes = std::string(size, 'v');
    const auto shard = patched_store{bytes};
    CHECK(bytes_of(*shard.record_with(shard.logged({1, 2, 77, bytes}))) == 130);
  }
}

TEST_CASE_FIXTURE(patched_store, "patch: a row that differs mostly is logged whole") {
  CHECK(!logged({1, 2, 0, std::string(400, 'v') + std::string(600, 'w')}).patch);
}

TEST_CASE_FIXTURE(patched_store, "patch: a row that a write changes twice gets none") {
  const auto effects = std::vector<effect>{
    {"k", std::nullopt}, {"k", row{1, 2, 0, std::string(1'000, 'v')}}};
  CHECK(patched({{{"k", has_version{1}}}, effects, "", ""}).effects == effects);
}

TEST_CASE("patch: it holds only the byte that differs, wherever that is") {
  const auto old = std::string(2'200, 'v');
  const auto shard = patched_store{old};
  for (auto at = std::uint32_t{0}; at < old.size(); ++at) {
    auto next = old;
    next[at] = 'w';
    const auto change = shard.logged({1, 2, 0, next});
    REQUIRE(change.patch == row_patch{1, at, 2'199 - at});
    REQUIRE(change.value->bytes == "w");
  }
}

TEST_CASE_FIXTURE(
  patched_store, "patch: a write whose precondition fails changes nothing") {
  const auto change = effect{"k", row{1, 2, 0, std::string(1'000, 'v')}};
  const auto done = patched({{{"k", has_version{5}}}, {change}, "done", "refused"});
  CHECK(done.effects.empty());
  CHECK(done.reply == "refused");
}

TEST_CASE_FIXTURE(
  patched_store, "patch: only the row of a family is left to the master") {
  const auto value = row{0, 2, 0, std::string(1'000, 'v')};
  const auto member = effect{"familyid1", value, space::fields};
  REQUIRE(!store.apply({{record_with(member)}, {}}));
  const auto done = evaluate_to_patches(
    {{{"k", has_version{1}}, {member.key, has_version{2}, space::fields}},
     {{"k", value}, member},
     "",
     ""},
    in, store);
  CHECK(done.effects.at(0).patch);
  CHECK(done.effects.at(1) == member);
  CHECK(done.revised == std::vector<std::uint32_t>{1});
}

TEST_CASE_FIXTURE(patched_store, "patch: a row whose family the write ends gets none") {
  const auto member
    = effect{"familyid1", row{0, 2, 0, std::string(1'000, 'v')}, space::fields};
  REQUIRE(!store.apply({{record_with(member)}, {}}));
  auto write
    = conditional_write{{{member.key, has_version{2}, space::fields}}, {member}, "", ""};
  CHECK(evaluate(write, in, store).revised.size() == 1);
  write.effects = {end_of_family("familyid"), member};
  CHECK(evaluate(write, in, store).revised.empty());
}

TEST_CASE_FIXTURE(patched_store, "patch: a write with many preconditions gets none") {
  const auto when = std::vector<precondition>(17, precondition{"k", has_version{1}});
  const auto change = effect{"k", row{1, 2, 0, std::string(1'000, 'v')}};
  const auto done = evaluate(conditional_write{when, {change}, "", ""}, in, store);
  CHECK(done.effects.size() == 1);
  CHECK(done.revised.empty());
}

TEST_CASE_FIXTURE(patched_store, "patch: a store refuses one for another row") {
  auto change = logged({1, 2, 77, std::string(1'000, 'v')});
  SUBCASE("with another version") { change.patch->base_version = 5; }
  SUBCASE("with fewer bytes") { change.patch->back = 1; }
  SUBCASE("that is absent") { change.key = "other"; }
  CHECK(store.apply({{record_with(change)}, {}}) == ec::corrupt);
}

TEST_CASE_FIXTURE(patched_store, "patch: one in the outbox or in a move is damage") {
  auto change = logged({1, 2, 77, std::string(1'000, 'v')});
  auto step = slot_move_record{1, move_step::receive, {in, in}};
  step.data.rows = {{in, {change}}};
  CHECK(!decode_record(encode({epoch{1}, lsn{2}}, step)));
  change.space = space::outbox;
  CHECK(!decode_record(encoded(*record_with(change))));
}

TEST_CASE_FIXTURE(patched_store, "conditional_write: it writes the owner that it names") {
  auto write = conditional_write{{}, {{"familyid1", row{}, space::fields}}, "", ""};
  write.owner = "k";
  CHECK(patched(write).effects.at(1) == effect{"k", store.get(in, "k")});
  write.owner = "none";
  CHECK(patched(write).effects == write.effects);
}

} // namespace troupe::storage::test
