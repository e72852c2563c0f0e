#include "router/backups/entry_restore.hpp"
#include "router/data/entry_kinds.hpp"
#include "router/sql/protocol/roles.hpp"
#include "storage/catalog/placement.hpp"

#include <cstddef>
#include <type_traits>

#include <doctest/doctest.h>

namespace troupe::router::test {

namespace {

template <const std::string_view& Key>
concept compiles_as_entry = requires {
  typename std::bool_constant<(declared_entry{Key}, true)>;
};

constexpr auto key_with_row = std::string_view{"front/room/"};
constexpr auto key_without_row = std::string_view{"front/new"};
static_assert(compiles_as_entry<key_with_row> && !compiles_as_entry<key_without_row>);

std::vector<storage::catalog_entry> with_versions(const backup_entries& all) {
  auto result = std::vector<storage::catalog_entry>{};
  for (const auto& [key, value] : all)
    result.push_back({key, value, 7});
  return result;
}

backup_entries
after_plan(const entry_plan& plan, backup_entries all, std::size_t writes_max = 100) {
  for (const auto& step : plan.steps)
    for (const auto& x : step) {
      if (writes_max-- == 0)
        return all;
      if (const auto* put = std::get_if<storage::catalog_put>(&x))
        all[put->key] = put->value;
      else
        all.erase(std::get<storage::catalog_delete>(x).key);
    }
  return all;
}

backup_entries
after_restore(const backup_entries& backup, const backup_entries& present) {
  return after_plan(plan_restore(backup, with_versions(present)), present);
}

const auto sql_backup = backup_entries{
  {"sql-job/shop", "old"},
  {"sql-map", "old"},
  {"sql-move/1", "old"},
  {"sql/g1/roles", "old"}};

struct counter_rows : storage::row_view {
  [[nodiscard]] std::optional<storage::row>
  get(storage::slot_space, std::string_view) const override {
    return storage::row{0, 0, 0, "100"};
  }
  void scan(
    storage::slot_space, std::string_view, const storage::row_visitor&) const override {}
};

} // namespace

TEST_CASE("entry_restore: tokens and what describes the old cluster are left out") {
  for (const auto* key :
       {"join-tokens", storage::slot_map_key, storage::node_names_key, "placement/1",
        "backup-schedule", "front/address/10.0.0.1", drill_entry_key,
        acme_drill_entry_key})
    CHECK(after_restore({{key, "x"}}, {}).empty());
}

TEST_CASE("entry_restore: an entry of an unknown kind is refused") {
  CHECK(check_kinds({{"future", ""}}) == ec::version_mismatch);
  CHECK_FALSE(check_kinds(sql_backup));
}

TEST_CASE("entry_restore: revocations are merged, unless one is added meanwhile") {
  const auto plan = plan_restore(
    {{"revoked-keys", "ann 1 k\neve 2 k\n"}},
    with_versions({{"revoked-keys", "ann 1 k\nbob 3 k\n"}}));
  const auto& put = std::get<storage::catalog_put>(plan.steps.back().at(0));
  CHECK(put.value == "ann 1 k\nbob 3 k\neve 2 k\n");
  CHECK(std::get<storage::has_version>(put.expected).version == 7);
}

TEST_CASE("entry_restore: a restored SQL group has no master yet") {
  auto roles = sql::published_roles{};
  roles.what = sql::published_roles::state::serving;
  roles.master = roles.servers.emplace_back(actors::address{"db", 3306});
  const auto key = sql::roles_key("g1");
  CHECK(sql::read_sql_roles(sql::print_sql_roles(roles))->master);
  CHECK_FALSE(
    sql::read_sql_roles(after_restore({{key, sql::print_sql_roles(roles)}}, {}).at(key))
      ->master);
}

TEST_CASE("entry_restore: the cluster keeps what it knows of SQL servers") {
  const auto present = backup_entries{{"sql-map", "new"}, {"sql/g1/roles", "new"}};
  CHECK(after_restore(sql_backup, present) == present);
  CHECK(plan_restore(sql_backup, with_versions(present)).notes.size() == 2);
}

TEST_CASE("entry_restore: a counter of ids never falls") {
  const auto falls = [](const char* key, const char* value) {
    return sets_ids_back(
      {key, storage::row{0, 0, 0, value}, storage::space::app}, slot{1}, counter_rows{});
  };
  CHECK(falls("sql-id/shop/orders", "99"));
  CHECK_FALSE(falls("sql-id/shop/orders", "101"));
  CHECK_FALSE(falls("other", "99"));
}

TEST_CASE("entry_restore: an interrupted restore or release can be repeated") {
  const auto held = after_restore(sql_backup, {{drill_entry_key, ""}});
  // Without jobs and moves, and with a map that no port uses.
  const auto restored
    = backup_entries{{"sql-restored", "old"}, {"sql/g1/roles", "old\x90\x01\x01"}};
  for (std::size_t count = 0; count < 8; ++count) {
    CHECK(
      after_restore(sql_backup, after_plan(plan_restore(sql_backup, {}), {}, count))
      == restored);
    const auto part = after_plan(plan_release(with_versions(held)), held, count);
    CHECK(part.contains(drill_entry_key));
    CHECK(after_plan(plan_release(with_versions(part)), part) == restored);
  }
}

TEST_CASE("entry_restore: a drill hides the servers of its own backup only") {
  const auto first = after_restore(sql_backup, {{drill_entry_key, ""}});
  CHECK(
    after_restore(
      {{"front", "f"}, {"provider-servers", "p"}, {"sql/g2/roles", "r"}}, first)
    == backup_entries{
      {drill_entry_key, ""},
      {"drill/provider-servers", "p"},
      {"drill/sql/g2/roles", "r"},
      {"front", "f"}});
}

} // namespace troupe::router::test
