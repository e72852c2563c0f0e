/// A sharded database with 4 slots for the tests of plans.
///
/// | slot | has the keys |
/// |---|---|
/// | 0 | 4, 6 |
/// | 1 | 0, 2, 9, 10, 'b' |
/// | 2 | 5, 7, -1 |
/// | 3 | 1, 3, 8, 'a' |
#pragma once

#include "router/sql/plan/plan.hpp"

#include <array>
#include <string>
#include <string_view>

namespace troupe::router::test {

using namespace troupe::sql;

inline const sharding_map& shop_map() {
  static const auto result = [] {
    using enum table_column::kind;
    using enum table_layout::kind;
    const auto id
      = table_column{.name = "id", .what = integer, .size = 32, .is_id = true};
    const auto user = table_column{.name = "user_id", .what = integer, .size = 64};
    const auto other_column = [](const char* name) { return table_column{.name = name}; };
    auto shop = sharded_database{.slots = 4};
    shop.tables = {
      {"users", {split, "id", "", {id, other_column("name")}}},
      {"orders", {split, "user_id", "", {id, user, other_column("total")}}},
      {"items",
       {split,
        "user_id",
        "",
        {user, other_column("n"), {.name = "hid", .is_invisible = true}}}},
      {"tags", {split, "tag", "", {{"tag", text, 3}, other_column("n")}}},
      {"blobs", {split, "k", "", {{"k", bytes, 3}, other_column("n")}}},
      {"tiny", {split, "k", "", {{"k", integer, 8, true}}}},
      {"later", {split, "k", "", {}}},
      {"countries", {global, "", "", {id, other_column("code")}}},
      {"rates",
       {global,
        "",
        "",
        {other_column("code"), {.name = "token", .has_varying_default = true}}}},
      {"logs", {apart, "", "shop__t1", {id, other_column("line")}}}};
    auto map = sharding_map{};
    map.sharded.emplace("shop", shop);
    return map;
  }();
  return result;
}

inline plan_context shop_context(std::string_view mode = "STRICT_TRANS_TABLES") {
  auto result = plan_context{.map = &shop_map(), .database = "shop"};
  result.settings.set("sql_mode", mode);
  result.settings.set("character_set_client", "utf8mb4");
  result.settings.set("collation_connection", "utf8mb4_general_ci");
  return result;
}

/// Its kind, and then its databases, its name, or its schemas without "shop__": "write 00 02".
inline std::string outline_of(const sql::plan& x) {
  constexpr auto kinds = std::to_array<std::string_view>(
    {"plain",
     "refused",
     "use",
     "create_database",
     "drop_database",
     "show_databases",
     "accounts",
     "set_role",
     "begin",
     "commit",
     "rollback",
     "next_transaction",
     "savepoint",
     "release_savepoint",
     "rollback_to_savepoint",
     "unlock_tables",
     "set_transactions",
     "one",
     "append",
     "merge",
     "write",
     "copies",
     "each",
     "lock_tables",
     "define",
     "needs_ids",
     "needs_insert_id"});
  auto result = std::string{kinds.at(static_cast<std::size_t>(x.what))};
  for (const auto& each : x.databases)
    result.append(" ").append(each);
  if (x.tables.empty() && !x.name.empty())
    result.append(" ").append(x.name);
  for (const auto& each : x.pieces)
    result.append(" ").append(each.schema, each.schema.starts_with("shop__") ? 6 : 0);
  return result;
}

} // namespace troupe::router::test
