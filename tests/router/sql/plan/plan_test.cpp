#include "tests/router/sql/plan/checks.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router::test {
using namespace troupe::sql;

namespace {

sql::plan in_shop(const std::string& text) { return plan_sql(text, shop_context()); }

std::string repeated_text(std::string_view part, std::size_t count) {
  auto result = std::string{};
  for (; count > 0; --count)
    result += part;
  return result;
}

TEST_CASE("sql plan: a plain statement lists the databases that it uses") {
  check_all(
    "plain",
    {"", "select 1", "select now(), get_lock('a', 1), @@version",
     "select * from mysql.user", "select u.host from mysql.user u", "set names utf8mb4",
     "show variables like 'orders'", "show full processlist", "show grants for a@b",
     "show engine innodb status", "kill 5", "flush logs", "show create user a",
     "set session transaction read only", "select 'orders'"});
  check_all(
    "plain shop",
    {"select orders, n.users from notes n", "select database()", "select f()",
     "call p(1)", "show full tables", "show table status like 'a'",
     "show create table orders", "desc orders", "show fields from `orders`",
     "show triggers like 'orders'", "explain select * from notes",
     "select extract(year from n.d) from notes n", "prepare s from 'select * from notes'",
     "insert into notes (a) values (1) on duplicate key update notes.a = 2",
     "select n.a from notes for system_time all n",
     "load data infile 'a' into table notes (orders)"});
  check_all(
    "plain x", {"select a.b from x.orders a", "select x.f()", "call x.p",
                "show tables from x", "describe x.t c", "show columns from t in x",
                "show index from x.t", "show create procedure x.p",
                "SHOW CREATE DATABASE IF NOT EXISTS `x`", "select nextval(x.s)",
                "truncate x.t", "with c as (select 1 from x.t) select * from c",
                "set @a = (select 1 from x.t)", "execute immediate 'delete from x.t'",
                "handler x.t open", "begin not atomic delete from x.t; end"});
  check_all("plain x shop y", {"update x.t, notes set a = (select 1 from y.u, x.v)"});
  check_all("plain x", {"select * from x.t, t"}, {});
  CHECK(
    in_shop(
      "select * from information_schema.tables where table_schema in ('a', 'b', 'a')")
      .mentioned
    == std::vector<std::string>{"a", "b"});
  CHECK(
    in_shop("show function status where db = 'a'").mentioned
    == std::vector<std::string>{"a"});
  CHECK(in_shop("select 'a' from notes").mentioned.empty());
}

TEST_CASE("sql plan: statements about the session and accounts have their kinds") {
  check_outlines({
    {"USE `a b`;", "use a b"},
    {"show schemas like 'a'", "show_databases"},
    {"create user if not exists 'a'@'%' identified by 'orders'", "accounts"},
    {"drop role r", "accounts"},
    {"rename user a to b", "accounts"},
    {"set password for a@b = password('c')", "accounts"},
    {"set default role r for a", "accounts"},
    {"flush privileges", "accounts"},
    {"grant all on *.* to a", "accounts"},
    {"grant r to a", "accounts"},
    {"grant proxy on a to b", "accounts"},
    {R"(grant select (a) on `x\_y`.* to a)", "accounts x_y"},
    {"grant select on table orders to a", "accounts shop"},
    {"revoke execute on procedure x.p from a", "accounts x"},
    {"set role r", "set_role"},
    {"begin work", "begin"},
    {"start transaction", "begin"},
    {"start slave", "plain"},
    {"commit work and no chain no release", "commit"},
    {"commit release", "refused"},
    {"commit now", "plain"},
    {"rollback", "rollback"},
    {"set transaction isolation level read committed", "next_transaction"},
    {"SAVEPOINT `S1`", "savepoint s1"},
    {"release savepoint s1", "release_savepoint s1"},
    {"rollback work to savepoint S1", "rollback_to_savepoint s1"},
    {"rollback to savepoint", "rollback_to_savepoint savepoint"},
    {"set @troupe_transactions := 'Several'", "set_transactions several"},
    {"set @troupe_transactions = null", "set_transactions"},
    {"set @troupe_transactions = 'many'", "refused"},
    {"set @a = 1, @troupe_transactions = 'one'", "refused"},
    {"set statement a = 1 for commit", "refused"},
    {"set statement sql_mode = '' for insert tiny values (1)", "refused"},
  });
}

TEST_CASE("sql plan: the traits of a statement are known") {
  const auto start
    = in_shop("START TRANSACTION /*!40100 WITH CONSISTENT SNAPSHOT */, READ ONLY");
  CHECK(start.takes_snapshot);
  CHECK(start.is_read_only);
  CHECK(in_shop("rollback and chain").chains);
  CHECK_FALSE(in_shop("commit").chains);
  CHECK(in_shop("select@a").uses_variables);
  for (const auto* x :
       {"set @troupe_reads = 'any'", "create user a@b", "show grants for 'a'@'b'",
        "create definer = a@b view v as select 1"})
    CHECK_FALSE(in_shop(x).uses_variables);
  for (const auto* x :
       {"select found_rows()", "show count(*) warnings", "select @@error_count",
        "get diagnostics @a = number"})
    CHECK(in_shop(x).asks_last);
  CHECK(in_shop("select @@identity").asks_insert_id);
  CHECK(in_shop("insert notes values (last_insert_id())").asks_insert_id);
  CHECK(in_shop("insert notes values (1)").writes);
  CHECK_FALSE(in_shop("explain delete from orders").writes);
  CHECK(in_shop("drop table notes").commits);
  CHECK_FALSE(in_shop("create temporary table t (a int)").commits);
}

TEST_CASE("sql plan: a text is split between statements, but not within one") {
  auto context = shop_context();
  context.takes_many = true;
  for (const std::string first :
       {"select ';' /* ; */;", "begin;", "/*!40000 use a */;",
        "create table t (begin int, event int);", "create procedure p() select 1;",
        "select case when 1 then 2 end;"})
    CHECK(plan_sql(first + " select 2", context).length == first.size());
  for (const std::string text :
       {"select 1;; -- a", "begin not atomic select 1; end; select 2",
        "if 1 then do 1; end if", "a: loop leave a; end loop",
        "create procedure p() begin select 1; end",
        "/*!50003 create trigger t before insert on n for each row begin do 1; end */"})
    CHECK(plan_sql(text, context).length == text.size());
  check_outlines(
    {{"select 1; select * from orders", "plain"},
     {"select * from orders where user_id = 7; select 1", "one 02"},
     {"create procedure p() begin end; select * from orders", "refused"}},
    context);
  CHECK(in_shop("select 1; select 2").length == 18);
  check_all("refused", {"select 1; select * from orders", "commit; delete from orders"});
}

TEST_CASE("sql plan: of a text that is not whole, only an ordinary INSERT passes") {
  auto context = shop_context();
  context.is_whole = false;
  check_all("plain shop", {"insert into notes (a) values (1), ('orders"}, context);
  check_all(
    "refused",
    {"insert into orders values (1", "insert into countries values (1",
     "update notes set a = 'b", "insert into notes values ((select 1",
     "insert into notes values (1); do 'a"},
    context);
  context.database = "other";
  check_outlines(
    {{"update t set a = 'b", "plain other"}, {"update shop.notes set a = 'b", "refused"}},
    context);
}

TEST_CASE("sql plan: the syntax of the session decides what is a table") {
  check_all(
    "refused", {"select * from orders where user_id = 7"},
    shop_context("PIPES_AS_CONCAT,ORACLE"));
  check_all("plain shop", {"select * from notes"}, shop_context("ORACLE"));
  auto context = shop_context("ANSI_QUOTES");
  const auto* newer = "select 1 /*!80000 from logs */";
  check_all("plain", {newer}, context);
  check_all("one t1", {"select 1--/*!40000 1 */ from logs"}, context);
  context.syntax = {.version = 80'402, .is_mysql = true};
  check_all(
    "one t1",
    {newer, R"(select * from "logs" for update of logs skip locked)", "table logs"},
    context);
  check_all("plain", {"select 1 /*M! from logs */"}, context);
  context.syntax = {.charset = sql::syntax::pairs::gbk};
  check_all("one t1", {"select '\xbf\\' from logs -- '"}, context);
  context.syntax = {};
  context.settings.set("character_set_client", "latin1");
  check_all("refused", {"select 1 from\xa0logs"}, context);
}

TEST_CASE("sql plan: deep and long statements end with a plan") {
  constexpr std::size_t many = 20'000;
  const auto closed = repeated_text(")", many);
  check_all(
    "refused", {repeated_text("select (", many) + "select 1 from orders" + closed,
                "select 1 from " + repeated_text("(", many) + "orders" + closed,
                "select 1 from orders" + repeated_text(" natural join items", many),
                "select 1 from orders" + repeated_text(", items", many) + " where 1"
                  + repeated_text(" and a = b", many)});
  const auto head = std::string{"delete from orders where "};
  check_all(
    "one 02", {head + repeated_text("(", many) + "user_id = 7" + closed,
               head + "user_id = 7" + repeated_text(" or user_id = 5", many),
               head + "user_id = 7" + repeated_text(" and (1", many) + closed});
}

} // namespace
} // namespace troupe::router::test
