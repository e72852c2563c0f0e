#include "router/sql/keeper/definitions.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router::test {

using namespace troupe::sql;

namespace {

using column_kind = table_column::kind;
using table_kind = table_layout::kind;

defined_column integer_column(std::string name, std::uint32_t bits = 32) {
  return {{std::move(name), column_kind::integer, bits}};
}

struct rules_fixture {
  sharded_database database{
    4,
    {{"orders", {table_kind::split, "k"}},
     {"users", {table_kind::split, "id"}},
     {"sales", {table_kind::split, "k"}},
     {"lands", {table_kind::global}},
     {"log", {table_kind::apart, {}, "shop__t1"}}}};
  std::vector<std::string> tables{"orders"};
  std::string statement;
  definition_map before{
    {"orders", {.columns = {integer_column("k"), integer_column("n")}}}};
  definition_map after = before;
  sql::definition& orders = after["orders"];
  bool has_rows = true;

  /// The text of the refusal.
  std::string verdict() {
    const auto why
      = judge_change({database, tables, statement, before, after, [this](const auto&) {
                        return has_rows;
                      }});
    CHECK((!why || why->code == 1235));
    return why ? why->text : "";
  }

  bool is_refused_for(const std::string& part) {
    return verdict().find(part) != part.npos;
  }
};

} // namespace

TEST_CASE_FIXTURE(rules_fixture, "sql rules: a key has a type whose bytes decide") {
  before.clear();
  CHECK(verdict() == "");
  orders.columns[0].is_generated = true;
  CHECK(is_refused_for("generated"));
  orders.columns[0] = {{"K", column_kind::other}};
  CHECK(is_refused_for("utf8mb4_nopad_bin"));
}

TEST_CASE_FIXTURE(
  rules_fixture, "sql rules: the key of a table with rows can only be widened") {
  auto& key = orders.columns[0];
  key = integer_column("k", 64);
  CHECK(verdict() == "");
  key.routed.is_unsigned = true;
  CHECK(is_refused_for("widened"));
  key = integer_column("k", 16);
  CHECK(is_refused_for("widened"));
  key = integer_column("other");
  CHECK(is_refused_for("widened"));
  has_rows = false;
  CHECK(verdict() == "");
  has_rows = true;
  before["orders"].columns[0] = {{"k", column_kind::text, 10}, "utf8mb4"};
  key = {{"k", column_kind::text, 20}, "ascii"};
  CHECK(is_refused_for("widened"));
  key.charset = "utf8mb4";
  CHECK(verdict() == "");
}

TEST_CASE_FIXTURE(rules_fixture, "sql rules: no other column takes the name of the key") {
  for (const auto* x :
       {"ALTER TABLE orders DROP k, ADD k INT FIRST",
        "ALTER TABLE orders CHANGE COLUMN `K` n INT, CHANGE n k INT",
        "ALTER TABLE orders RENAME COLUMN k TO n, RENAME COLUMN n TO k"}) {
    statement = x;
    CHECK(is_refused_for("widened"));
  }
  for (const auto* x :
       {"ALTER TABLE orders CHANGE k k INT COMMENT 'drop k'",
        "ALTER TABLE orders DROP INDEX k"}) {
    statement = x;
    CHECK(verdict() == "");
  }
}

TEST_CASE_FIXTURE(
  rules_fixture, "sql rules: a unique index has the key, or only the id") {
  orders.unique_indexes = {{"a", {"n", "k"}}};
  CHECK(verdict() == "");
  orders.unique_indexes["PRIMARY"] = {"n"};
  CHECK(is_refused_for("'PRIMARY'"));
  orders.columns[1].routed.is_id = true;
  CHECK(is_refused_for("AUTO_INCREMENT"));
  has_rows = false;
  CHECK(verdict() == "");
  orders.unique_indexes["prefix"] = {"n", ""};
  CHECK(is_refused_for("'prefix'"));
}

TEST_CASE_FIXTURE(rules_fixture, "sql rules: a foreign key stays within a slot") {
  auto& key = orders.foreign_keys["f"];
  key = {"users", {{"k", "id"}}, "CASCADE", "CASCADE"};
  CHECK(verdict() == "");
  key.on_delete = "SET NULL";
  CHECK(is_refused_for("could change 'k'"));
  key = {"lands", {{"n", "code"}}, "CASCADE", "SET NULL"};
  CHECK(verdict() == "");
  key = {"lands", {{"k", "code"}}, "CASCADE", "RESTRICT"};
  CHECK(is_refused_for("could change 'k'"));
  for (const auto* parent : {"sales", "log", "ordinary", "blog.users"}) {
    key = {parent, {{"k", "id"}}};
    CHECK(is_refused_for("another schema"));
  }
  orders.foreign_keys.clear();
  after["lands"].foreign_keys["g"] = {"orders", {{"k", "k"}}};
  CHECK(is_refused_for("--global too"));
}

TEST_CASE_FIXTURE(rules_fixture, "sql rules: copies get no varying default") {
  orders.columns.push_back({{.name = "u", .has_varying_default = true}});
  CHECK(verdict() == "");
  database.tables["orders"] = {table_kind::global};
  CHECK(is_refused_for("different values"));
  has_rows = false;
  CHECK(verdict() == "");
  for (const auto* x : {"uuid()", "(rand() * 2)", "concat('a',sysdate())", "@x"})
    CHECK(is_varying(x));
  for (const auto* x :
       {"", "NULL", "'uuid()'", "current_timestamp(6)", "CURRENT_TIMESTAMP(3)"})
    CHECK_FALSE(is_varying(x));
}

TEST_CASE_FIXTURE(
  rules_fixture, "sql rules: a table needs transactions and a declaration") {
  orders.has_transactions = false;
  CHECK(is_refused_for("InnoDB"));
  after["unknown"];
  CHECK(is_refused_for("an ordinary table"));
}

TEST_CASE_FIXTURE(
  rules_fixture, "sql rules: tables of one statement are in the same schemas") {
  after.clear();
  tables = {"orders", "users"};
  statement = "DROP TABLE orders, users";
  CHECK(verdict() == "");
  tables = {"orders", "log"};
  CHECK(is_refused_for("different schemas"));
}

} // namespace troupe::router::test
