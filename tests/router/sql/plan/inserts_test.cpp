#include "tests/router/sql/plan/checks.hpp"

#include <algorithm>
#include <string>

#include <doctest/doctest.h>

namespace troupe::router::test {
using namespace troupe::sql;

namespace {

plan_context
with_ids(std::uint64_t first, std::string_view mode = "STRICT_TRANS_TABLES") {
  auto result = shop_context(mode);
  result.first_id = first;
  return result;
}

TEST_CASE("sql plan: an INSERT gets the names of its columns, and is split by slot") {
  check_pieces({
    {"insert into items values (7, 1)",
     "insert into `shop__02`.`items` (`user_id`,`n`) values (7, 1)"},
    {"insert into items () value (7, 1)",
     "insert into `shop__02`.`items` (`user_id`,`n`) value (7, 1)"},
    {"replace items set n = 1, user_id = '7'",
     "replace `shop__02`.`items` set n = 1, user_id = '7'"},
    {"insert ignore items (n, user_id) values (1,7), (2,4) /* a */, (3,5) on duplicate key update n = values(n), user_id = values(user_id)",
     "insert ignore `shop__00`.`items` (n, user_id) values (2,4) on duplicate key update n = values(n), user_id = values(user_id) | "
     "insert ignore `shop__02`.`items` (n, user_id) values (1,7),(3,5) on duplicate key update n = values(n), user_id = values(user_id)"},
    {"insert items values row(7, (select 1 from rates)) /*!40000 , row(4, */ 2) as new on duplicate key update user_id = new.user_id",
     "insert `shop__00`.`items` (`user_id`,`n`) values row(4,  2) as new on duplicate key update user_id = new.user_id | "
     "insert `shop__02`.`items` (`user_id`,`n`) values row(7, (select 1 from `shop__02`.`rates`)) as new on duplicate key update user_id = new.user_id"},
    {"insert tags values (007, 1) returning n",
     "insert `shop__02`.`tags` (`tag`,`n`) values (007, 1) returning n"},
    {"insert logs values (null, 1)", "insert `shop__t1`.`logs` values (null, 1)"},
  });
  check_all("write 00 02", {"insert items values (7, 1), (4, 1)"});
}

TEST_CASE("sql plan: ids are asked for, and then filled in one after the other") {
  const auto* text
    = "insert orders values (null,7,1), (90,7,2), (0,7,3), (default,7,4), (-3,7,5)";
  const auto first = plan_sql(text, shop_context());
  CHECK(outline_of(first) == "needs_ids");
  CHECK(first.name == "shop");
  CHECK(first.tables.at(0) == "orders");
  for (const auto& x : {first, plan_sql(text, with_ids(4))}) {
    CHECK(x.id_count == 3);
    CHECK(x.highest_id == 90);
  }
  check_pieces(
    {{text,
      "insert `shop__02`.`orders` (`id`,`user_id`,`total`) values (4,7,1), (90,7,2), (5,7,3), (6,7,4), (-3,7,5)"},
     {"insert orders (user_id) values (7), (5)",
      "insert `shop__02`.`orders` (user_id,`id`) values (7,4), (5,5)"},
     {"insert orders set user_id = 7",
      "insert `shop__02`.`orders` set user_id = 7,`id`=4"},
     {"insert users set id = null", "insert `shop__00`.`users` set id = 4"},
     {"insert users values ()", "insert `shop__00`.`users` (`id`) values (4)"},
     {"insert users (name) values ('a'), ('b'), ('c')",
      "insert `shop__00`.`users` (name,`id`) values ('a',4),('c',6) | insert `shop__02`.`users` (name,`id`) values ('b',5)"}},
    with_ids(4));
  check_pieces(
    {{"insert users values (0, 1)",
      "insert `shop__01`.`users` (`id`,`name`) values (0, 1)"}},
    with_ids(4, "NO_AUTO_VALUE_ON_ZERO"));
  const auto copies = plan_sql("insert countries (code) values (1)", with_ids(4));
  CHECK(outline_of(copies) == "copies shop 00 01 02 03");
  CHECK(copies.pieces.at(0).text == "insert `shop`.`countries` (code,`id`) values (1,4)");
  CHECK(plan_sql("insert users values ()", with_ids(2'147'483'647)).id_count == 1);
  check_refusals(
    {{"insert users values (), ()", "range of `id`"}}, with_ids(2'147'483'647));
  CHECK(plan_sql("explain insert users values ()", shop_context()).id_count == 0);
}

TEST_CASE("sql plan: an INSERT that is certain to fail gets the error of a server") {
  check_pieces({
    {"insert orders (user_id) values (7), (4, 1)",
     "insert `shop__00`.`orders` (user_id) values (7), (4, 1)"},
    {"insert items values (7)", "insert `shop__00`.`items` (`user_id`,`n`) values (7)"},
  });
  check_all(
    "one 00", {"insert tiny values (1), (256)", "insert tiny values (-1)",
               "insert tags values ('abcd', 1)", "insert users values (2147483648, 1)"});
  check_all(
    "refused", {"insert ignore tiny values (256)", "insert tags values ('abc ', 1)"});
  check_all(
    "refused",
    {"insert tiny values (256)", "insert tags values ('abcd', 1)",
     "insert users values (-2147483649, 1)",
     "insert blobs values ('\xc3\xa9\xc3\xa9', 1)"},
    shop_context(""));
  for (const auto* x :
       {"insert tiny values (255)", "insert users values (-2147483648, 1)",
        "insert tags values ('\xc3\xa9\xc3\xa9', 1)"})
    CHECK(plan_sql(x, shop_context("")).pieces.size() == 1);
}

TEST_CASE("sql plan: an INSERT is refused if the slot of a row is in doubt") {
  check_refusals(
    {{"insert items (n) values (1)", "its key `user_id`"},
     {"insert items values (null, 1)", "its key `user_id`"},
     {"insert items values (default, 1)", "its key `user_id`"},
     {"insert items values (7.5, 1)", "its key `user_id`"},
     {"insert items values (3 + 4, 1)", "its key `user_id`"},
     {"insert tags values (7.0, 1)", "its key `tag`"},
     {"insert orders values (1 + 1, 7, 1)", "its id `id`"},
     {"insert items values (7, 1) on duplicate key update user_id = 4", "its key"},
     {"insert items values (7, 1) on duplicate key update user_id = values(n)",
      "its key"},
     {"insert orders (user_id) values (7) on duplicate key update id = values(id) + 1",
      "AUTO_INCREMENT"},
     {"replace orders values (1, 7, 1)", "another slot"},
     {"insert ignore orders values (1, 7, 1)", "another slot"},
     {"insert orders values (1, 7, 1), (1, 4, 1)", "id 1 in two slots"},
     {"insert items values (7, 1), (4, 1) returning n", "RETURNING"},
     {"insert items values (7, (select 1 from orders where user_id = 4))", "other slots"},
     {"insert items values (7, @a)", "user variable"}},
    with_ids(4));
  check_all(
    "one 02",
    {"replace users values (7, 1)",
     "insert orders values (1, 7, 1) on duplicate key update id = values(id)",
     "insert orders values (-1, 7, 1) on duplicate key update total = 1",
     "replace orders (user_id) values (7)",
     "insert orders (user_id) values (7) on duplicate key update id = id"},
    with_ids(4));
  check_refusals(
    {{"insert tags values ('', 1)", "its key"}}, shop_context("EMPTY_STRING_IS_NULL"));
  check_refusals(
    {{"insert users values (default, 1)", "its id"}},
    shop_context("NO_AUTO_VALUE_ON_ZERO"));
}

TEST_CASE("sql plan: an INSERT assigns only columns that the map has") {
  for (const std::string table : {"users", "countries"})
    for (const auto* rest :
         {" (_rowid) values (7)", " set `_ROWID` = 7", " (_rowid) select 7",
          " (id) values (7) on duplicate key update _rowid := 4"})
      check_refusals({{"insert " + table + rest, "has no column"}}, with_ids(4));
  check_refusals(
    {{"replace items (user_id, items._rowid) values (7, 4)", "has no column `_rowid`"},
     {"insert orders values (null, 7, (id + 1))", "another value"},
     {"insert users set id = 0, name = _rowid", "another value"}},
    with_ids(4));
  check_all(
    "one 02",
    {"insert orders values (3, 7, id)",
     "insert orders values (null, 7, (select id from countries))"},
    with_ids(4));
  auto latin = shop_context();
  latin.settings.set("character_set_client", "latin1");
  check_all("one 02", {"insert items (user_id, `\xe9`) values (7, 1)"}, latin);
}

TEST_CASE("sql plan: a write to one slot may assign LAST_INSERT_ID") {
  auto context = with_ids(4);
  context.insert_id = 9;
  const auto upsert = std::string{" on duplicate key update "};
  for (const auto& text :
       {"insert items values (7, last_insert_id(1))" + upsert
          + "n = last_insert_id(n + 1)",
        "insert orders set user_id = 7" + upsert + "id = last_insert_id(id)",
        "insert orders set user_id = 7" + upsert + "id = values(id)"})
    CHECK_MESSAGE(plan_sql(text, context).assigns_insert_id, text);
  check_pieces(
    {{"update items set n = last_insert_id(n) where user_id = 7",
      "update `shop__02`.`items` set n = last_insert_id(n) where user_id = 7"}},
    context);
  check_all(
    "refused",
    {"update items set n = last_insert_id(n)",
     "update countries set code = last_insert_id(1)",
     "update logs set line = last_insert_id(1) + last_insert_id()",
     "delete from logs where last_insert_id(id)",
     "insert items values (7, last_insert_id(1)) returning n",
     "insert orders values (null, 7, last_insert_id(1))",
     "insert orders (user_id) values (7), (7)" + upsert + "id = last_insert_id(id)",
     "insert tags values ('a', 1)" + upsert + "tag = last_insert_id(tag)"},
    context);
}

TEST_CASE("sql plan: INSERT with SELECT works within one slot") {
  check_all(
    "one 02",
    {"insert items select user_id, total from orders where user_id = 7",
     "insert items (n, user_id) (select 1, id as x from users where id in (5, 7))",
     "insert items select * from items where user_id = 7",
     "insert items select 7, code from countries",
     "insert items select 5, count(*) from orders where user_id = 7",
     "insert items select o.user_id, 1 from orders o join rates on 1 where o.user_id = 7 on duplicate key update n = 2",
     "insert users select 7, 'a' from dual where not exists (select 1 from users where id = 7)"});
  check_refusals({
    {"insert items select user_id, total from orders", "other slots"},
    {"insert items select 4, total from orders where user_id = 7", "other slots"},
    {"insert items select id, total from orders where user_id = 7", "from an expression"},
    {"insert items select user_id, count(*) from orders where user_id = 7",
     "from an expression"},
    {"insert items select user_id, 1 from rates left join orders on user_id = 7",
     "from an expression"},
    {"insert items select 7, 1 union select 4, 1", "from an expression"},
    {"insert tags select user_id, 1 from orders where user_id = 7", "from an expression"},
    {"insert orders (user_id) select user_id from items where user_id = 7",
     "id of each new row"},
    {"insert countries (code) select code from rates", "id of each new row"},
  });
}

TEST_CASE("sql plan: each row of a long INSERT is in exactly one piece") {
  constexpr auto count = 100'000;
  auto text = std::string{"insert orders (user_id) values (0)"};
  for (auto i = 1; i < count; ++i)
    text.append(",(").append(std::to_string(i)).append(")");
  const auto plan = plan_sql(text, with_ids(1));
  REQUIRE(plan.pieces.size() == 4);
  auto brackets = std::ptrdiff_t{0};
  for (const auto& x : plan.pieces)
    brackets += std::ranges::count(x.text, '(');
  CHECK(brackets == count + 4);
  CHECK(plan.pieces[slot_of_key("99999", 4)].text.ends_with(",(99999,100000)"));
}

} // namespace
} // namespace troupe::router::test
