#include "tests/router/sql/plan/checks.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router::test {
using namespace troupe::sql;

namespace {

TEST_CASE("sql plan: a definition of a table of the map is a job") {
  check_all(
    "define try",
    {"create table later (k int, orders int, foreign key (k) references users (id))",
     "CREATE TABLE IF NOT EXISTS `later` (k int) /*!50100 PARTITION BY HASH (k) */",
     "create table later like orders",
     "create table later (k int) with system versioning",
     "alter table orders add constraint c foreign key (total) references countries (id)",
     "alter online table orders rename column total to t, rename index a to b",
     "create unique index i using btree on orders (user_id)",
     "drop index i on shop.orders", "drop table if exists orders, later cascade",
     "truncate orders", "truncate table logs"});
  check_pieces({
    {"alter table shop.orders add foreign key (user_id) references `shop`.`users`(id), add check (shop.orders.id)",
     "alter table `orders`  add foreign key (user_id) references `users` (id), add check (`orders`.id)"},
  });
  const auto plan = plan_sql("drop table orders, countries;", shop_context());
  CHECK(plan.name == "shop");
  CHECK(plan.tables == std::vector<std::string>{"orders", "countries"});
  CHECK(plan.commits);
}

TEST_CASE("sql plan: other definitions are plain") {
  check_all(
    "plain shop",
    {"/*!40000 ALTER TABLE `orders` DISABLE KEYS */", "alter table orders enable keys",
     "create table notes (orders int, c int references countries (id))",
     "create table notes like orders",
     "create temporary table notes select * from countries",
     "drop temporary table if exists orders", "rename table a to b, c to d",
     "create view v as select a orders from notes with local check option",
     "/*!50001 CREATE ALGORITHM=TEMPTABLE */ /*!50013 DEFINER=`user`@`%` SQL SECURITY DEFINER */ /*!50001 VIEW v AS select * from countries */",
     "create trigger t before insert on notes for each row set new.orders = (select 1 from countries)",
     "create function f() returns int return (select count(*) from countries)",
     "drop view if exists orders", "drop procedure orders", "create sequence s"});
  check_outlines({
    {"create table a.t (x int references b.u (y)) select n.z from c.v n", "plain c a b"},
    {"alter table a.t rename to b.u", "plain a b"},
    {"drop view a.v, b.v", "plain a b"},
    {"create procedure a.p() select n.x from b.t n", "plain a"},
    {"alter database a character set utf8", "plain a"},
    {"create database if not exists `a``b`", "create_database a`b"},
    {"CREATE DATABASE /*!32312 IF NOT EXISTS*/ `shop` /*!40100 DEFAULT CHARACTER SET utf8mb4 */",
     "create_database shop"},
    {"/*!40000 DROP DATABASE IF EXISTS `shop`*/", "drop_database shop"},
  });
}

TEST_CASE("sql plan: nothing in the home schema may depend on the rows of a model") {
  check_refusals({
    {"drop table orders, notes", "ordinary tables"},
    {"create table later select 1 k", "from a query"},
    {"create table notes as (select * from orders)", "SELECT of its own"},
    {"create table later like notes", "LIKE"},
    {"alter table orders add foreign key (id) references notes (id)",
     "foreign key to `notes`"},
    {"alter table countries add foreign key (id) references users (id)",
     "foreign key to `users`"},
    {"alter table logs add foreign key (id) references countries (id)",
     "foreign key to `countries`"},
    {"create table notes (u int references users (id))", "parent of an ordinary table"},
    {"create table later (k int default nextval(s))", "sequence"},
    {"create temporary table orders (a int)", "temporary"},
    {"rename table a to b, orders to c", "renamed"},
    {"rename table notes to later", "renamed"},
    {"alter table orders rename c", "renamed"},
    {"alter table notes exchange partition p with table orders", "exchange"},
    {"create table m (a int) engine=merge union=(a, orders)", "exchange"},
    {"create view v as select * from orders", "view"},
    {"create view v as select * from countries", "TEMPTABLE"},
    {"create view later as select 1", "view"},
    {"create trigger t after insert on countries for each row do 1", "triggers"},
    {"create trigger t after insert on notes for each row delete from countries",
     "written"},
    {"create procedure p() begin select 1; select * from logs; end", "routine"},
    {"create procedure p(t text) begin prepare s from t; end", "PREPARE"},
    {"create event e on schedule every 1 day do delete from orders", "event"},
    {"begin not atomic select 1; delete from orders; end", "compound"},
    {"load data local infile 'a' into table orders", "Use INSERT"},
    {"handler orders open", "Use SELECT"},
    {"prepare s from 'select * from orders where user_id = ?'", "PREPARE"},
    {"execute immediate @text", "PREPARE"},
    {"xa start 'a'", "XA"},
    {"checksum table notes, orders", "CHECKSUM"},
    {"flush tables orders for export", "FLUSH"},
    {"alter database character set latin1", "altered"},
    {"create or replace database shop", "replaced"},
    {"create database shop__x", "reserved"},
    {"use shop__00", "reserved"},
    {"show tables from shop__00", "reserved"},
    {R"(grant all on `shop\_\_00`.* to a)", "reserved"},
  });
  auto outside = shop_context();
  outside.database = "other";
  check_all(
    "refused",
    {"create procedure shop.p() select * from orders",
     "execute immediate concat('select * from shop.', @t)",
     "create table shop.notes (u int references users (id))"},
    outside);
  check_outlines(
    {{"xa start 'a'", "plain"}, {"execute immediate @text", "plain other"}}, outside);
}

TEST_CASE("sql plan: each schema locks its tables, and the home schema the models too") {
  const auto* text
    = "LOCK TABLES `orders` AS o READ /*!32311 LOCAL */, notes WRITE, logs read";
  check_all("lock_tables shop 00 01 02 03 t1", {text});
  const auto plan = plan_sql(text, shop_context());
  CHECK(
    plan.pieces.at(0).text
    == "`shop`.`orders` AS o READ  LOCAL, `shop`.`notes` WRITE, `shop`.`logs` read");
  CHECK(plan.pieces.at(1).text == "`shop__00`.`orders` AS o READ  LOCAL");
  CHECK(plan.pieces.at(5).text == "`shop__t1`.`logs` read");
  CHECK(plan.writes);
  CHECK_FALSE(plan_sql("lock table countries read", shop_context()).writes);
  check_outlines({
    {"lock table countries write", "lock_tables shop 00 01 02 03"},
    {"lock tables notes write, a.t read", "plain shop a"},
    {"lock tables orders write, a.t read", "refused"},
    {"lock tables orders write nowait", "refused"},
    {"unlock tables", "unlock_tables"},
  });
}

TEST_CASE("sql plan: each schema maintains its tables") {
  check_outlines({
    {"analyze table orders", "each 00 01 02 03"},
    {"optimize local table countries, logs", "each shop 00 01 02 03 t1"},
    {"check table notes", "plain shop"},
    {"checksum table countries", "plain shop"},
    {"analyze select * from orders where user_id = 7", "one 02"},
    {"analyze delete from orders", "refused"},
  });
  check_pieces(
    {{"check table notes, logs for upgrade",
      "check table `shop`.`notes` for upgrade | check table `shop__t1`.`logs` for upgrade"}});
}

} // namespace
} // namespace troupe::router::test
