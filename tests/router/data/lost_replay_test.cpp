#include "router/data/lost_replay.hpp"
#include "storage/model/families.hpp"
#include "tests/storage/model/records.hpp"

#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
namespace {

using storage::end_of_family;
using storage::has_version;
using storage::is_absent;
using storage::precondition;
using storage::row;
using storage::row_place;
using storage::write_record;

constexpr auto last_common = std::uint64_t{10};
constexpr auto lost_at = lsn{12};

/// Rows with these versions.
std::vector<std::optional<row>>
versions(const std::vector<std::optional<std::uint64_t>>& all) {
  auto result = std::vector<std::optional<row>>{};
  for (const auto& x : all)
    result.push_back(x ? std::optional{row{1, *x, 0, "old"}} : std::nullopt);
  return result;
}

/// Appends "v" to the three bytes of the row "a".
write_record patch_of(std::uint64_t base_version) {
  auto result = write_record{};
  result.in = slot{7};
  result.effects = {
    {"a", row{1, lost_at.value() + 1, 9, "v"}, storage::space::keys,
     storage::row_patch{base_version, 3, 0}}};
  return result;
}

write_record set(const std::vector<std::string>& keys) {
  auto result = write_record{};
  result.in = slot{7};
  for (const auto& key : keys)
    result.effects.push_back({key, row{1, lost_at.value(), 0, "v"}});
  return result;
}

} // namespace

TEST_CASE("lost_replay: a row that nobody has changed is written again") {
  const auto core = lost_replay{lsn{last_common}};
  const auto write
    = core.again(set({"a", "b"}), lost_at, versions({last_common, std::nullopt}));
  REQUIRE(write);
  CHECK(write->effects == set({"a", "b"}).effects);
  REQUIRE(write->when.size() == 2);
  // In case that somebody changes it now.
  CHECK(write->when[0].what == decltype(precondition::what){has_version{last_common}});
  CHECK(write->when[1].what == decltype(precondition::what){is_absent{}});
  CHECK(write->reply != write->refusal);
}

TEST_CASE("lost_replay: one changed row keeps the whole record back") {
  const auto core = lost_replay{lsn{last_common}};
  CHECK(!core.again(set({"a", "b"}), lost_at, versions({3, last_common + 1})));
}

TEST_CASE("lost_replay: a family does not go on behind a record that was left out") {
  auto core = lost_replay{lsn{last_common}};
  auto later = set({"list", "page"});
  later.effects[1].space = storage::space::fields;
  core.left_out(set({"changed", "other"}));
  CHECK(core.again(later, lost_at, versions({3, 3})));
  core.left_out(set({"changed", "list"}));
  CHECK(!core.again(later, lost_at, versions({3, 3})));
  CHECK(core.again(set({"list"}), lost_at, versions({3}))); // A whole value.
}

TEST_CASE("lost_replay: no part of a deleted collection comes back") {
  const auto core = lost_replay{lsn{last_common}};
  const auto owner = row{storage::owner_row, 3, 0, "family-2 head"};
  const auto absent = std::nullopt;
  auto record = set({"hash", "family-2 field"});
  record.effects[0].value = row{owner.type, lost_at.value(), 0, owner.bytes};
  record.effects[1].space = storage::space::fields;
  CHECK(lost_replay::needs_bytes(record));
  CHECK(core.again(record, lost_at, {owner, absent}));
  CHECK(!core.again(record, lost_at, {absent, absent}));
  SUBCASE("but one that the record has created") {
    record.effects[1].key = storage::last_family_key;
    CHECK(core.again(record, lost_at, {absent, absent}));
    CHECK(core.again(record, lost_at, {absent, row{0, 3, 0, "family-1"}}));
    CHECK(!core.again(record, lost_at, {absent, row{0, 3, 0, "family-2"}}));
  }
  SUBCASE("nor the index of a flushed database, whose owner the record lacks") {
    record.effects[0].value->type = 1;
    CHECK(core.again(record, lost_at, versions({absent, 3})));
    CHECK(!core.again(record, lost_at, {absent, absent}));
  }
  SUBCASE("also not under a new name") {
    record.effects[1] = {"old name", absent};
    CHECK(core.again(record, lost_at, {absent, owner}));
    CHECK(!core.again(record, lost_at, {absent, absent}));
  }
}

TEST_CASE("lost_replay: versions count from the base of a slot that has moved") {
  const auto core = lost_replay{lsn{last_common}};
  auto record = set({"a"});
  record.effects[0].value->version += 1'000;
  CHECK(core.again(record, lost_at, versions({1'000 + last_common})));
  CHECK(!core.again(record, lost_at, versions({1'001 + last_common})));
}

TEST_CASE("lost_replay: the next record may change a row that was written again") {
  auto core = lost_replay{lsn{last_common}};
  core.written(set({"a"}), 40);
  CHECK(core.again(set({"a"}), lost_at, versions({40})));
  CHECK(!core.again(set({"a"}), lost_at, versions({41})));
  CHECK(!core.again(set({"b"}), lost_at, versions({40})));
}

TEST_CASE("lost_replay: a patch becomes a whole row, if its own row is there") {
  auto core = lost_replay{lsn{last_common}};
  const auto at = lost_at.next();
  CHECK(lost_replay::needs_bytes(patch_of(3)));
  CHECK(!lost_replay::needs_bytes(set({"a"})));
  const auto write = core.again(patch_of(3), at, versions({3}));
  REQUIRE(write);
  CHECK(write->effects.at(0) == storage::effect{"a", row{1, at.value(), 9, "oldv"}});
  CHECK(!core.again(patch_of(3), at, versions({std::nullopt})));
  // It builds on a lost record that was left out.
  CHECK(!core.again(patch_of(lost_at.value()), at, versions({3})));
  core.written(set({"a"}), 40);
  CHECK(core.again(patch_of(lost_at.value()), at, versions({40})));
}

TEST_CASE("lost_replay: the end of a family needs no condition of its own") {
  const auto core = lost_replay{lsn{last_common}};
  auto record = set({"h"});
  record.effects.push_back(end_of_family("familyid"));
  CHECK(lost_replay::rows_of(record) == std::vector<row_place>{{slot{7}, "h"}});
  const auto write = core.again(record, lost_at, versions({3}));
  REQUIRE(write);
  CHECK(write->effects.size() == 2);
}

} // namespace troupe::router
