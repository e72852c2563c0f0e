#include "tests/router/sql/plan/checks.hpp"

#include <string>

#include <doctest/doctest.h>

namespace troupe::router::test {
using namespace troupe::sql;

namespace {

const auto all_appended = std::string{"append 00 01 02 03"};

void check_conditions(
  const std::string& outline, std::initializer_list<std::string> conditions,
  const std::string& table = "orders", const plan_context& context = shop_context()) {
  const auto head = "select * from " + table + " where ";
  for (const auto& x : conditions)
    check_all(outline, {head + x}, context);
}

TEST_CASE("sql plan: a condition on the key chooses one slot") {
  check_conditions(
    "one 02", {"user_id = 7",
               "7 = user_id",
               "user_id <=> 7",
               "USER_ID=7",
               "`user_id` = 7",
               "orders.user_id = 7",
               "shop.orders.user_id = 7",
               "(user_id) = (7)",
               "((user_id = 7))",
               "user_id in (7)",
               "user_id in (5, 7, null)",
               "total > 1 and user_id = 7",
               "total && user_id = 7",
               "not total and user_id = 7",
               "user_id = 5 or user_id = 7",
               "(total = 1 or total = 2) and user_id = 7",
               "(user_id, total) = (7, 1)",
               "(total, user_id) in ((1, 5), (2, 7))",
               "total between 1 and 2 and user_id = 7",
               "case when total then 1 end and user_id = 7",
               "interval(total, 1) and user_id = 7",
               "total > now() - interval 1 day and user_id = 7",
               "user_id in (4, 7) and user_id = 7",
               "user_id = 7 and total or user_id = 5 and id",
               "user_id = 7 for update",
               "user_id = 7 lock in share mode",
               "user_id = 7 order by id limit 1 offset 2",
               "user_id = 7 group by total with rollup having count(*) > 1"});
  check_conditions("append 00 02", {"user_id in (4, 7)", "user_id = 4 || user_id = 7"});
  check_conditions("one 00", {"user_id = null", "user_id = 7 and user_id = 1"});
}

TEST_CASE("sql plan: operators around a comparison keep it from binding") {
  check_conditions(
    all_appended, {"user_id = 7 or total",
                   "total or id and user_id = 7",
                   "user_id = 7 and id || total",
                   "user_id = 7 and id xor total",
                   "not user_id = 7",
                   "!user_id = 7",
                   "user_id != 7",
                   "user_id >= 7",
                   "7 <= user_id",
                   "user_id = 7 + 1",
                   "1 + user_id = 7",
                   "user_id = 7 = 0",
                   "user_id = 7 is not true",
                   "total between 0 and user_id = 7",
                   "user_id not in (7)",
                   "user_id in (7) = 0",
                   "user_id in (7, total)",
                   "not (user_id = 7)",
                   "user_id <=> null",
                   "total between id between 1 and 2 and user_id = 7",
                   "total = 7",
                   "user_id = total",
                   "case when 1 and user_id = 7 and 1 then 0 else 1 end",
                   "case when end and user_id = 7 and 1 then 0 else 1 end",
                   "now() + interval 1 and user_id = 7 and 1 day",
                   "{x 1 or 1 and user_id = 7 and 1}",
                   R"("user_id" = 7)",
                   "user_id = ?"});
  check_conditions(
    all_appended, {"user_id = 7 || user_id = 5"}, "orders",
    shop_context("PIPES_AS_CONCAT"));
  check_conditions(
    "one 02", {"user_id = 7 and id || total"}, "orders", shop_context("PIPES_AS_CONCAT"));
  check_conditions(
    all_appended, {"not user_id in (7)"}, "orders", shop_context("HIGH_NOT_PRECEDENCE"));
}

TEST_CASE("sql plan: a literal binds an integer key if one integer equals it") {
  for (const auto* x :
       {"007", "+7", "- -7", "7.0", "7.", "7e+00", "0.7E1", "'7'", "'+07'", "'' '7'",
        "n'7'", "_binary x'37'", "-1"})
    check_conditions("one 02", {std::string{"user_id = "} + x});
  check_conditions("one 01", {"user_id = -0", "user_id = false", "user_id = '-0'"});
  check_conditions("one 03", {"user_id = true"});
  for (const auto* x :
       {"75e-1", "1e16", "7.5", "'7x'", "' 7'", "'7.0'", "''", "0x07", "x'37'", "b'111'",
        "-'7'", "_utf16'7'", "99999999999999999999"})
    check_conditions(all_appended, {std::string{"user_id = "} + x});
  auto mysql = shop_context();
  mysql.syntax = {.version = 80'402, .is_mysql = true};
  check_conditions(all_appended, {"user_id = '9007199254740993'"}, "orders", mysql);
  CHECK(
    plan_sql("delete from orders where user_id = '9007199254740993'", shop_context())
      .pieces.size()
    == 1);
}

TEST_CASE("sql plan: a literal binds a text key if its bytes are certain") {
  for (const auto* x :
       {"'a'", R"("a")", R"('\a')", "'' 'a'", "x'61'", "0x61", "_latin1'a'",
        "_binary'a'"})
    check_conditions("one 03", {std::string{"tag = "} + x}, "tags");
  for (const auto* x :
       {"0", "true", "'a' collate utf8mb4_general_ci", "_latin1'\xc3\xa9'", "x'ff'",
        "'\xff'", "_utf16'a'"})
    check_conditions(all_appended, {std::string{"tag = "} + x}, "tags");
  const auto slot
    = [](const std::string& condition, const plan_context& context = shop_context()) {
        const auto plan = plan_sql("delete from " + condition, context);
        return plan.pieces.size() == 1 ? plan.pieces[0].schema : "all";
      };
  const auto slot_of
    = [](std::string_view key) { return slot_schema("shop", slot_of_key(key, 4), 4); };
  CHECK(slot(R"(tags where tag = 'a''\n\%\\')") == slot_of("a'\n\\%\\"));
  CHECK(slot("tags where tag = '\xc3\xa9'") == slot_of("\xc3\xa9"));
  CHECK(slot("blobs where k = '\xff'") == slot_of("\xff"));
  auto latin = shop_context();
  latin.settings.set("character_set_client", "latin1");
  CHECK(slot("tags where tag = 'a'", latin) == slot_of("a"));
  CHECK(slot("tags where tag = '\xc3\xa9'", latin) == "all");
  CHECK(slot("blobs where k = '\xe9'", latin) == "all");
  CHECK(slot("blobs where k = _binary'\xe9'", latin) == slot_of("\xe9"));
  auto raw = shop_context();
  raw.syntax.has_escapes = false;
  CHECK(slot(R"(tags where tag = 'a\')", raw) == slot_of("a\\"));
}

TEST_CASE("sql plan: equal keys carry a slot from table to table") {
  check_all(
    "one 02",
    {"select * from users u join orders o on o.user_id = u.id where u.id = 7",
     "select * from users u, orders o where u.id = o.user_id and o.user_id = 7",
     "select * from users u left join orders o on o.user_id = u.id where u.id = 7",
     "select * from users u left join orders o on o.user_id = u.id where user_id = 7",
     "select * from orders o right join users u on o.user_id = u.id where u.id = 7",
     "select * from orders join items using (user_id) where user_id = 7",
     "select * from orders natural left join items where user_id = 7",
     "select * from orders right join items using (user_id) where user_id = 7",
     "select * from countries left join orders on user_id = 7",
     "select * from orders, tags where user_id = 7 and tag = '7'",
     "select * from users u left join (orders o, items i) on o.user_id = u.id and i.user_id = o.user_id where u.id = 7",
     "select (select sum(n) from items where user_id = u.id) from users u where id = 7",
     "select * from users where id in (select user_id from orders where user_id = 7 limit 1)",
     "select * from users where id = 7 and id in (select user_id from orders)",
     "select id from users where id = 7 union all select n from items where user_id = 5",
     "(select id from users where id = 7) union (select 1) order by 1",
     "with c as (select * from orders where user_id = 7) select * from c, c d",
     "select count(*) from (select distinct total from orders where user_id = 7) d",
     "select * from (select * from orders) d where user_id = 7",
     "select * from (select user_id k, sum(total) from orders group by 1) d where k = 7",
     "select rank() over w, group_concat(id) from orders where user_id = 7 window w as (order by id)",
     "select * from orders use index for order by (primary) where user_id = 7",
     "select * from orders, json_table(total, '$' columns (a int path '$')) j where orders.user_id = 7",
     "select * from orders where user_id = 7 and match (total) against ('a')",
     "update users u join orders o on o.user_id = u.id set total = 1 where u.id = 7",
     "delete from orders where user_id = 7 order by id limit 1 returning id"});
}

TEST_CASE("sql plan: a column of a global table carries a slot, too") {
  const auto join
    = std::string{"select * from countries c left join orders on user_id = c.id "};
  check_all(
    "one 02",
    {join + "where c.id = 7", join + "where c.id = 5 or c.id in (7)",
     "select * from (select * from countries where id = 7 limit 1) c left join orders on user_id = c.id",
     "select (select count(*) from orders where user_id = c.id) from countries c where id = 7"});
  check_all(
    "refused", {join, join + "and c.id = 7", join + "where c.code = 7",
                join + "where c.id in (4, 7)", join + "where c.id = 7 or code",
                join + "join countries d where d.id = 7",
                "select * from countries c left join tags on tag = c.id where c.id = 7"});
}

TEST_CASE("sql plan: a subquery is merged if only the number of its rows counts") {
  const auto derived = std::string{" from (select distinct total from orders) d"};
  check_all(
    "merge 00 01 02 03",
    {"select exists (select * from orders)",
     "select 1 from dual where not exists (select 1 from orders limit 1)",
     "select count(*)" + derived, "select count(0) n" + derived + " limit 1"});
  check_all(
    "refused", {"select count(total)" + derived, "select count(*) + 1" + derived,
                "select count(*)" + derived + ", rates",
                "select count(*)" + derived + " where total",
                "select count(*)" + derived + " group by total",
                "select count(*)" + derived + " having count(*)",
                "select exists (select 1 from orders limit 1, 1)",
                "select exists (select 1 from orders, users)",
                "select exists (select 1 from orders union select 1)",
                "select exists (select 1 from orders) or exists (select 1 from users)",
                "select 1 in (select total from orders)"});
}

TEST_CASE("sql plan: EXISTS takes one row of each slot, and keeps its name") {
  auto context = shop_context();
  context.settings.set("sql_select_limit", "0");
  const auto merge = plan_sql("select exists(select 1 from users)", context).merge;
  REQUIRE(merge);
  CHECK(merge->next().value().text.in("s") == "select 1 from `s`.`users` LIMIT 1 ");
  for (auto slot = 0; slot < 2; ++slot)
    CHECK(!merge->take({.columns = {{.name = "1"}}, .rows = {sql_values{"1"}}}));
  CHECK(
    merge->next().value().text.in("s")
    == "select exists(SELECT 1 FROM DUAL WHERE 1) AS `exists(select 1 from users)`");
}

TEST_CASE("sql plan: rows of different slots are never joined") {
  check_all(
    "refused",
    {"select * from users, orders",
     "select * from users u, orders o where u.id = 7",
     "select * from users u, orders o where u.id = 7 and o.user_id = 4",
     "select * from users u join orders o on o.id = u.id",
     "select * from users u join orders o on o.user_id = u.id or 1",
     "select * from users u join orders o using (id)",
     "select * from users u left join orders o on u.id = 7 and o.user_id = 7",
     "select * from tags join orders on tag = user_id",
     "select * from tags join blobs on tag = k",
     "select * from countries left join orders on total = code",
     "select * from orders right join countries on total = code",
     "select * from countries where exists (select 1 from orders)",
     "select * from users where id = 7 and name in (select total from orders)",
     "select * from users where id = 7 and exists (select 1 from orders where user_id = id)",
     "select * from users where id in (select user_id from orders limit 1)",
     "select * from users where id in (select max(user_id) from orders)",
     "select * from users where id in (select user_id from orders group by total)",
     "select * from users u where id = 7 and exists (select 1 from orders u where user_id = u.id)",
     "select total user_id from orders where user_id = 7 having (select 1 from users where id = user_id)",
     "select * from users u left join orders o on o.user_id = u.id where o.user_id not in (select user_id from items)",
     "select * from (select * from orders limit 1) d where user_id = 7",
     "select * from (select user_id, count(*) from orders) d where user_id = 7",
     "select * from (select user_id, rank() over (order by id) from orders) d where user_id = 7",
     "select * from (select distinct total from orders) d",
     "select id from users where id = 7 union select id from orders",
     "select ((select 1) union select id from orders) from users where id = 7",
     "with orders as (select 1) select * from orders"});
}

TEST_CASE("sql plan: a read without a key goes to all slots") {
  check_all(
    all_appended,
    {"select * from orders",
     "SELECT /*!40001 SQL_NO_CACHE */ `id`, `total` FROM `orders`",
     "select * from users u join orders o on o.user_id = u.id join countries c on code = total",
     "select * from users u left join orders o on o.user_id = u.id and o.user_id = 7",
     "select * from users u left join orders o on o.user_id = u.id and o.user_id = 7 where u.name or o.user_id = 7",
     "select shop__owner.id from users shop__owner",
     "select * from orders left join items using (user_id) where items.n is null",
     "select * from countries right join orders on code = total",
     "select * from users u where not exists (select 1 from orders where user_id = u.id)",
     "select * from users where id not in (select user_id from orders)",
     "select * from orders where total in (select max(code) from countries)",
     "select * from (select id, total from orders) d",
     "select * from (select total user_id from orders) d where user_id = 7"});
  check_all(
    "merge 00 01 02 03",
    {"select count(*) from orders", "select * from orders order by id limit 3",
     "select total, avg(id) from orders group by total having count(*) > 1"});
  check_all("append 00 02", {"select * from orders where user_id in (4, 7) for update"});
  CHECK(plan_sql("select count(*) from orders", shop_context()).merge != nullptr);
}

TEST_CASE("sql plan: UPDATE and DELETE go to the slots of their rows") {
  check_all(
    "write 00 01 02 03",
    {"update orders set total = total + 1", "delete from orders where id = 1 order by id",
     "update orders set user_id = user_id, orders.id = id",
     "update users u join orders o on o.user_id = u.id join countries set total = code",
     "delete o from orders o left join users u on u.id = o.user_id where u.id is null"});
  check_all("write 00 02", {"delete from orders where user_id in (4, 7)"});
  CHECK(
    plan_sql("update orders set user_id = 7, total = 1 where id = 3", shop_context())
      .only_schema
    == "shop__02");
  check_all("one 02", {"update orders set user_id = '7', total = 1 where user_id = 7"});
  const auto plan = plan_sql("delete from orders where user_id = 7", shop_context());
  CHECK(plan.writes);
  CHECK(plan.name == "shop");
  CHECK(plan.tables == std::vector<std::string>{"orders"});
  CHECK_FALSE(plan_sql("select 1 from orders where user_id = 7", shop_context()).writes);
}

TEST_CASE("sql plan: an unknown setting is refused on several slots") {
  auto context = shop_context();
  context.settings.set("spider_quick_mode", "1");
  check_refusals({{"select * from orders", "'spider_quick_mode'"}}, context);
  check_all("one 02", {"select * from orders where user_id = 7"}, context);
}

TEST_CASE("sql plan: a refusal has the reason and the remedy") {
  check_refusals({
    {"select * from orders limit 1 for update skip locked",
     "Add a condition `user_id` = VALUE for the table `orders`"},
    {"select id from orders union select 1", "UNION"},
    {"with c as (select 1) select * from orders", "WITH"},
    {"select rank() over (order by id) from orders", "window function"},
    {"select * from orders where rownum() < 3", "ROWNUM"},
    {"select group_concat(id) from orders", "group_concat()"},
    {"select rand(1) from orders", "seed"},
    {"select id from orders order by rand(1)", "seed"},
    {"select id from orders order by rank() over w", "window function"},
    {"select @n := @n + 1 from orders", "user variable"},
    {"select (select count(*)) from orders", "outer query"},
    {"select (select code from countries order by rand() limit 1) from orders", "random"},
    {"select (select sum(total) from countries limit 1) from orders", "outer query"},
    {"select match (total) against ('a') from orders where user_id = 7", "relevance"},
    {"update orders set total = 1 limit 1", "LIMIT"},
    {"delete from orders returning id", "RETURNING"},
    {"update orders set user_id = 5 where user_id = 7", "`user_id`, its key"},
    {"update orders o, items i set o.USER_ID := i.n where o.user_id = i.user_id",
     "its key"},
    {"update orders set id = 5 where user_id = 7", "`id`, its AUTO_INCREMENT column"},
    {"select @a from orders where user_id = 7", "user variable"},
    {"select f(id) from orders where user_id = 7", "function `f`"},
    {"select shop.abs(id) from orders where user_id = 7", "function `abs`"},
    {"select get_lock('a', 1) from orders where user_id = 7", "get_lock()"},
    {"select last_insert_id(id) from orders where user_id = 7", "last_insert_id()"},
    {"select @@identity from orders where user_id = 7", "@@identity"},
    {"select id from orders where user_id = 7 into outfile 'a'", "INTO"},
    {"select next value for s from orders where user_id = 7", "sequence"},
    {"select * from orders, notes where user_id = 7",
     "`notes`, which is not in the same"},
    {"select * from orders, other.t where user_id = 7", "another database"},
    {"select * from orders, logs where user_id = 7", "`logs`"},
    {"select * from logs, countries", "`countries`"},
    {"insert into notes select * from orders where user_id = 7", "`notes`"},
    {"set @a = (select count(*) from orders)", "SELECT of its own"},
    {"call p((select 1 from orders))", "SELECT of its own"},
    {"select * from orders for system_time all", "does not understand"},
    {"delete from orders, rates using rates", "does not understand"},
    {"select * from .orders", "does not understand"},
    {"select * from {oj notes left join orders on 1}", "does not understand"},
    {"select * from notes join orders join items on 1 on 1", "does not understand"},
    {"select * from Orders", "does not understand"},
    {"select * from orders where user_id = '7", "does not understand"},
    {"select * from shop__02.orders", "Use the database `shop`"},
  });
}

TEST_CASE("sql plan: pieces name their schema, and keep the names of columns") {
  check_pieces({
    {"select * from orders where user_id = 7;",
     "select * from `shop__02`.`orders` where user_id = 7"},
    {"/* a */ select shop.orders.id, shop.orders.* from shop . orders`orders` where user_id=7 # b",
     "/* a */ select `shop__02`.orders.id, `shop__02`.orders.* from `shop__02`.`orders` `orders` where user_id=7 # b\n"},
    {"select shop.logs.id+1, shop.logs.id x, -shop.logs.id 'y', (shop.logs.id) from logs",
     "select `shop__t1`.logs.id+1 AS `shop.logs.id+1`, `shop__t1`.logs.id x, -`shop__t1`.logs.id 'y', (`shop__t1`.logs.id) from `shop__t1`.`logs`"},
    {"select (select 1 from `logs`) is null, case when (select 1 from logs) then 1 end",
     "select (select 1 from `shop__t1`.`logs`) is null AS `(select 1 from ``logs``) is null`, "
     "case when (select 1 from `shop__t1`.`logs`) then 1 end AS `case when (select 1 from logs) then 1 end`"},
    {"select now() + interval (select 1 from logs) day",
     "select now() + interval (select 1 from `shop__t1`.`logs`) day AS `now() + interval (select 1 from logs) day`"},
    {"/*!40000 select 1e5from logs */", " select 1e5from `shop__t1`.`logs`"},
    {"delete logs, b.* from logs, logs b",
     "delete `shop__t1`.`logs`, b.* from `shop__t1`.`logs`, `shop__t1`.`logs` b"},
    {"delete from shop.logs using logs",
     "delete from `shop__t1`.`logs` using `shop__t1`.`logs`"},
    {"explain format=json select count(*) from orders",
     "explain format=json select count(*) from `shop__00`.`orders`"},
    {"set statement max_statement_time=1 for delete from logs",
     "set statement max_statement_time=1 for delete from `shop__t1`.`logs`"},
  });
}

TEST_CASE("sql plan: LAST_INSERT_ID becomes a literal, which can be a key") {
  auto context = shop_context();
  const auto text
    = std::string{"select last_insert_id() from users where id = last_insert_id()"};
  check_all("needs_insert_id", {text}, context);
  context.insert_id = 7;
  check_pieces(
    {{text,
      "select CAST(7 AS UNSIGNED) AS `last_insert_id()` from `shop__02`.`users` where id = CAST(7 AS UNSIGNED)"},
     {"insert items values (last_insert_id(), 1)",
      "insert `shop__02`.`items` (`user_id`,`n`) values (CAST(7 AS UNSIGNED), 1)"}},
    context);
}

TEST_CASE("sql plan: a parameter stands for a key of any slot") {
  auto context = shop_context();
  context.has_parameters = true;
  context.first_id = 1;
  check_all(
    "one 00",
    {"select * from orders o, items i where o.user_id = ? and i.user_id = ? limit ? for update",
     "insert into orders values (?, ?, ?), (?, ?, ?)",
     "update orders set user_id = ? where user_id = ?"},
    context);
  check_all(
    "one 02", {"select * from orders, users where user_id = ? and users.id = 7"},
    context);
  check_all("refused", {"update orders set user_id = ? where id = ?"}, context);
}

TEST_CASE("sql plan: global tables are read at home, and written everywhere") {
  check_all(
    "plain shop",
    {"select * from countries join notes", "insert into notes select * from countries",
     "update notes n join countries c set n.a = c.code, b = 1",
     "delete n from notes n, countries", "set @a = (select count(*) from countries)"});
  const auto any
    = [](const char* text) { return plan_sql(text, shop_context()).in_any_slot; };
  REQUIRE(any("select * from countries"));
  CHECK(
    any("select * from countries")->in("shop__03")
    == "select * from `shop__03`.`countries`");
  for (const auto* x :
       {"select * from countries, notes", "select @a from countries",
        "select * from countries for update", "select 1"})
    CHECK_FALSE(any(x));
  check_all(
    "copies shop 00 01 02 03",
    {"update countries set code = now()",
     "delete from countries order by id desc limit 1",
     "update countries c, rates r set c.code = r.code",
     "insert into rates select code, 1 from countries",
     "replace into countries values (1, 'a')", "update rates set code = 1"});
  check_refusals({
    {"update countries set code = rand()", "rand()"},
    {"insert into rates values (uuid(), 1)", "uuid()"},
    {"update countries set code = sysdate()", "sysdate()"},
    {"update countries set code = @@server_id", "system variable"},
    {"delete from countries order by code limit 1", "LIMIT"},
    {"insert into rates (select code, 1 from countries) limit 1", "LIMIT"},
    {"insert into rates (code) values (1)", "default of `token`"},
    {"insert into rates values (1, default)", "default of `token`"},
    {"update rates set token = default", "default"},
    {"insert ignore into rates select code, 1 from countries", "order of the rows"},
    {"update countries set id = 1", "AUTO_INCREMENT"},
    {"update countries, notes set code = 1", "`notes`"},
    {"delete countries from countries, notes", "`notes`"},
    {"update countries, orders set code = 1 where user_id = 7",
     "write to a global table"},
    {"delete from countries where id in (select id from orders where user_id = 7)",
     "write to a global table"},
  });
}

TEST_CASE("sql plan: the server answers for a table that does not exist") {
  check_all(
    "plain shop", {"select * from later, orders", "insert into later values (1)",
                   "drop table if exists later"});
  auto map = shop_map();
  map.sharded.at("shop").job = 1;
  check_all(
    "refused", {"insert into later values (1)"}, {.map = &map, .database = "shop"});
}

} // namespace
} // namespace troupe::router::test
