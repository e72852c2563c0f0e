#include "router/sql/protocol/arguments.hpp"
#include "router/sql/protocol/statement.hpp"

#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

using texts = std::vector<std::string>;

texts tables_in(std::string_view text) {
  auto result = texts{};
  for (const auto& x : read_sql_statement(text).tables)
    result.push_back(x.database.empty() ? x.name : x.database + '.' + x.name);
  return result;
}

TEST_CASE("sql statement: a write may begin with WITH") {
  CHECK(
    read_sql_statement("with c as (select 1) delete from t").verb == sql::verb::write);
  CHECK(
    read_sql_statement("with c as (select 1) select (a) from t for update").verb
    == sql::verb::select);
}

TEST_CASE("sql statement: plain reads are safe") {
  for (const std::string text :
       {"SELECT a FROM t WHERE id = 1", " /* get_lock( */ (select 1) union (select 2);",
        "with x as (select 1) select count(*), max(a) from x",
        "select '@a', \"f(\" from t", "select /*!40001 SQL_NO_CACHE */ * from t",
        "select 1 /*!80000 , f() */",
        "select cast(a as decimal(5,2)) from t use index (i) where b in (1)"}) {
    CAPTURE(text);
    CHECK(read_sql_statement(text).is_safe());
  }
}

TEST_CASE("sql statement: what is not known to be safe is not") {
  for (const std::string text :
       {"",
        "select f(1)",
        "select db.concat(1)",
        "select `concat`(1)",
        "select @a",
        "select @@read_only",
        "show tables",
        "explain select 1",
        "select 1; select 2",
        "select * from t for update",
        "select * from t lock in share mode",
        "select 1 into outfile 'x'",
        "select last_insert_id()",
        "select next value for s",
        "select previous value for s",
        "select s.currval",
        "select get_lock('a', 0)",
        "select * from information_schema.tables",
        "select * from t, `mysql`.user",
        "select 1 /*!50000 , f() */",
        "select 1 /*M!100100 , f() */",
        "select uuid_short()",
        "select 2*/*x*/f()",
        "set statement a=1 for select 1",
        "insert into t values (1)"}) {
    CAPTURE(text);
    CHECK_FALSE(read_sql_statement(text).is_safe());
  }
}

TEST_CASE("sql statement: the syntax of the session decides where a text ends") {
  CHECK(read_sql_statement(R"(select 'C:\', @a -- ')").is_safe());
  CHECK_FALSE(
    read_sql_statement(R"(select 'C:\', @a -- ')", {.has_escapes = false}).is_safe());
  CHECK_FALSE(
    read_sql_statement(R"(select "f"(1))", {.has_ansi_quotes = true}).is_safe());
  const auto gbk = sql::syntax{.charset = sql::syntax::pairs::gbk};
  CHECK_FALSE(read_sql_statement("select '\xbf\\', @a -- '", gbk).is_safe());
}

TEST_CASE("sql statement: all tables are found") {
  CHECK(
    tables_in(
      "select extract(year from d), (select 1 from a) from b x, c.`d` left join (e, f) "
      "on g = h, (select 1 from i, j) k, l where m in (1, n) order by o, p")
    == texts{"a", "b", "c.d", "e", "f", "i", "j", "l"});
  CHECK(tables_in("select 1 from a use index for order by (i), b") == texts{"a", "b"});
  CHECK(
    tables_in("select 1 from a union select b, c from d group by e, f")
    == texts{"a", "d"});
  CHECK(tables_in("select 1 from dual").empty());
}

TEST_CASE("sql statement: what no server reports is known by its words") {
  const auto has
    = [](const char* text, std::uint32_t x) { return read_sql_statement(text).has(x); };
  CHECK(has("do 1; lock tables t write", trait_locks_tables));
  CHECK(has("flush tables with read lock", trait_locks_tables));
  CHECK_FALSE(has("flush tables", trait_locks_tables));
  CHECK_FALSE(has("unlock tables; lock tables t read", trait_unlocks_tables));
  CHECK(has("set statement a=5 for select own_function()", trait_pins));
  CHECK(has("set statement a=5 for insert d.t (a) values (own_function())", trait_pins));
  CHECK_FALSE(has("set statement a=5 for insert d.t (a) values (1)", trait_pins));
  CHECK(has("set statement a=5 for create temporary table o(a int)", trait_pins));
  CHECK(has("select 1 into @a", trait_pins));
  CHECK(has("set role r", trait_sets_role));
  CHECK_FALSE(has("update t set role = 1", trait_pins));
  CHECK_FALSE(has("grant all on a.* to b@'%'", trait_pins));
  CHECK(has("set transaction read only", trait_for_next));
  CHECK(has("set @@tx_isolation = 'serializable'", trait_for_next));
  CHECK_FALSE(has("set session transaction read only", trait_for_next));
  CHECK(has("set names utf8 collate utf8_bin", trait_sets_collation));
  CHECK(has("insert into t(a) values (f(1))", trait_calls_routine));
  CHECK_FALSE(has("insert into t(a) values (now())", trait_calls_routine));
}

TEST_CASE("sql statement: what a transaction begins and ends with") {
  const auto verb = [](const char* text) { return read_sql_statement(text).verb; };
  CHECK(verb("start transaction read only") == sql::verb::begin);
  CHECK(verb("begin work") == sql::verb::begin);
  CHECK(verb("begin not atomic do 1; end") == sql::verb::other);
  CHECK(verb("rollback") == sql::verb::rollback);
  CHECK(verb("rollback work to a") == sql::verb::savepoint);
  CHECK(verb("commit; do 1") == sql::verb::other);
}

TEST_CASE("sql statement: a comment or a variable chooses what reads see") {
  CHECK(
    read_sql_statement("select /* troupe_reads=any */ 1").hint == read_freshness::any);
  CHECK_FALSE(read_sql_statement("select '/* troupe_reads=any */'").hint);
  const auto set = read_sql_statement("set names utf8, @troupe_reads := 'own'");
  CHECK(set.reads == "own");
  CHECK_FALSE(set.has(trait_pins));
  CHECK_FALSE(read_sql_statement("set @troupe_reads = 'some'").reads);
}

TEST_CASE("sql statement: KILL names a client") {
  const auto kill = [](const char* text) { return read_kill(text, {}, 5); };
  CHECK(kill("/* job 7 */ KILL 12") == kill_request{12});
  CHECK(kill("kill hard query 12;") == kill_request{12, "", true});
  CHECK(kill("kill connection_id()") == kill_request{5});
  CHECK(kill("kill user 'app'") == kill_request{0, "app"});
  CHECK_FALSE(kill("kill query id 12"));
  CHECK_FALSE(kill("kill 12 + 1"));
}

TEST_CASE("sql statement: the name of a lock is known if it is constant") {
  const auto calls = read_lock_calls(
    "select ?, get_lock(concat(database(), 'a'), 0), get_lock(?, 1)", {}, {"", "'b'"});
  CHECK(calls.names == texts{"concat(database(),'a' )", "'b'"});
  CHECK_FALSE(calls.has_unknown_name);
  CHECK(read_lock_calls("select get_lock(name, 0) from t", {}, {}).has_unknown_name);
}

TEST_CASE("sql statement: SET assigns variables of the session") {
  CHECK(
    read_assigned(
      "set A=1, @b=(1=2), @@session.c=if(d=1,2,3), @@global.e=1, global f=1", {})
    == texts{"a", "c"});
}

} // namespace
} // namespace troupe::router
