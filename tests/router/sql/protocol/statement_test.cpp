#include "router/sql/protocol/statement.hpp"

#include <initializer_list>
#include <string_view>

#include <doctest/doctest.h>

namespace troupe::router {
namespace {

using texts = std::initializer_list<std::string_view>;

void all_go_to(sql_place where, texts all) {
  for (const auto text : all) {
    CAPTURE(text);
    CHECK(read_sql_statement(text).place == where);
  }
}

TEST_CASE("sql statement: reads go to slaves") {
  all_go_to(
    sql_place::reader,
    {"select 1", "SELECT * FROM t", "  /* hint */ Select 1", "-- a\nselect 1",
     "#a\nselect 1", "(select 1) union (select 2)",
     "with x as (select 1) select * from x", "show tables", "SHOW FULL COLUMNS FROM t",
     "describe t", "/*!50000 select */ 1", R"(select '@a', "get_lock", '\'@a')",
     "select 1;", "select `update` from t", "select @@version_comment limit 1"});
}

TEST_CASE("sql statement: all else goes to the master") {
  all_go_to(
    sql_place::writer,
    {"insert into t values (1)", "begin", "COMMIT", "call p()", "", "/* nothing */",
     "/*! update */ t set a = 1", "show master status", "show full processlist",
     "select 1; delete from t", "select * from t into outfile '/tmp/a'",
     "select last_insert_id()", "select @@identity", "select @a", "select @`a b`",
     "select get_lock('a', 1)"});
}

TEST_CASE("sql statement: questions about the statement before follow it") {
  all_go_to(
    sql_place::last, {"select found_rows()", "select row_count()", "show warnings",
                      "show count(*) warnings", "select @@warning_count"});
}

TEST_CASE("sql statement: settings are repeated on other connections") {
  struct example {
    std::string_view text;
    std::string_view subject;
  };
  for (const auto& x : std::initializer_list<example>{
         {"set autocommit=0", "autocommit"},
         {"SET SESSION autocommit = 1", "autocommit"},
         {"set @@session.autocommit := 1", "autocommit"},
         {"set names utf8mb4", "names"},
         {"set character set latin1", "names"},
         {"set session transaction isolation level read committed", ""},
         {"set autocommit=1, sql_mode='ANSI'", ""},
         {"set sql_mode=concat(@@sql_mode, ',ANSI')", ""}}) {
    CAPTURE(x.text);
    const auto result = read_sql_statement(x.text);
    CHECK(result.is_setting);
    CHECK(result.place == sql_place::current);
    CHECK(result.subject == x.subject);
    CHECK_FALSE(result.keeps_connection);
  }
}

TEST_CASE("sql statement: global settings are executed once, by the master") {
  for (const auto* const text :
       {"set global max_connections=10", "set @@global.a = 1", "set password = 'a'",
        "set transaction read only", "set statement max_statement_time=1 for select 1"}) {
    CAPTURE(text);
    const auto result = read_sql_statement(text);
    CHECK_FALSE(result.is_setting);
    CHECK(result.place == sql_place::writer);
    CHECK_FALSE(result.keeps_session);
  }
}

TEST_CASE("sql statement: SET TRANSACTION is for the next transaction only") {
  for (const auto* const text :
       {"set transaction read only",
        "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE, READ ONLY"}) {
    CAPTURE(text);
    CHECK(read_sql_statement(text).is_for_next);
    CHECK_FALSE(read_sql_statement(text).keeps_session);
  }
  CHECK_FALSE(read_sql_statement("set session transaction read only").is_for_next);
  CHECK_FALSE(read_sql_statement("set @transaction = 1").is_for_next);
}

TEST_CASE("sql statement: FOUND_ROWS is known by its call") {
  for (const auto* const text :
       {"select found_rows()", "set @n = FOUND_ROWS()", "select @n := found_rows()",
        "insert into t values (found_rows ())"}) {
    CAPTURE(text);
    CHECK(read_sql_statement(text).needs_found_rows);
  }
  for (const auto* const text :
       {"insert into t (a, found_rows) values (1, 2)", "set @found_rows = (select 1)",
        "select * from t limit 1; select found_rows()"}) {
    CAPTURE(text);
    CHECK_FALSE(read_sql_statement(text).needs_found_rows);
  }
}

TEST_CASE("sql statement: what cannot be repeated keeps the connection") {
  for (const auto* const text :
       {"set @a = 1", "select @a := 5", "select get_lock('a', 1)",
        "do get_lock('a', 1)"}) {
    CAPTURE(text);
    CHECK(read_sql_statement(text).keeps_connection);
    CHECK_FALSE(read_sql_statement(text).keeps_session);
  }
  for (const auto* const text :
       {"create temporary table t(i int)", "create or replace temporary table t(i int)",
        "lock tables t read", "set @old = @@sql_mode, sql_mode = ''",
        "set autocommit=0; select 1", "set session_track_schema=0"}) {
    CAPTURE(text);
    CHECK(read_sql_statement(text).keeps_session);
  }
}

TEST_CASE("sql statement: what a transaction begins and ends with") {
  const auto boundary
    = [](std::string_view text) { return read_sql_statement(text).boundary; };
  CHECK(boundary("BEGIN") == sql_boundary::begin);
  CHECK(boundary("start transaction read only") == sql_boundary::begin);
  CHECK(boundary("commit and chain") == sql_boundary::commit);
  CHECK(boundary("rollback;") == sql_boundary::rollback);
  for (const auto* const text :
       {"begin not atomic insert into t values (1); end", "start slave", "rollback to a",
        "rollback work to savepoint a", "commit; drop table t", "select 1"}) {
    CAPTURE(text);
    CHECK(boundary(text) == sql_boundary::none);
  }
  CHECK(read_sql_statement("rollback to a").is_within_transaction);
  CHECK_FALSE(read_sql_statement("rollback; rename table a to b").is_within_transaction);
}

TEST_CASE("sql statement: a read that calls no function of a user is harmless") {
  for (const auto* const text :
       {"select count(*), max(a) from t where b in (1, 2) and (c = 3)", "show tables"})
    CHECK(read_sql_statement(text).is_harmless);
  for (const auto* const text :
       {"select f(1)", "select `f` (1)", "select shop.f()", "select 1; delete from t",
        "insert into t values (1)", "select nextval(s)"}) {
    CAPTURE(text);
    CHECK_FALSE(read_sql_statement(text).is_harmless);
  }
}

TEST_CASE("sql statement: the form does not depend on values") {
  const auto form = [](std::string_view text) { return read_sql_statement(text).form; };
  CHECK(form("select f(1, 'a')") == form("SELECT  f(27, 'it''s') -- x"));
  CHECK(
    form("select 1 from t where a in (1,2)") == form("select 1 from t where a in (3)"));
  CHECK(form("select f(1)") != form("select g(1)"));
  CHECK(form("select `f`(1)") != form("select `g`(1)"));
}

TEST_CASE("sql statement: KILL names a connection") {
  CHECK(read_sql_statement("kill 5").is_kill);
  CHECK(read_sql_kill("KILL QUERY 17")->connection == 17);
  CHECK(read_sql_kill("kill hard query 17")->is_query);
  CHECK_FALSE(read_sql_kill("kill connection 17")->is_query);
  CHECK_FALSE(read_sql_kill("kill user 'a'"));
  CHECK_FALSE(read_sql_kill("kill 'a'"));
}

} // namespace
} // namespace troupe::router
