#include "router/sql/advice/tally.hpp"

#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

advice_basis shop_basis() {
  auto result = advice_basis{.database = "shop"};
  result.map.groups = {{"shop", "g1"}, {"wiki", "g1"}, {"blog", "g2"}};
  auto& shop = result.map.sharded["shop"];
  shop.slots = 4;
  const auto id = table_column{"id", table_column::kind::integer, 64, false, true};
  const auto user = table_column{"user", table_column::kind::integer, 32};
  shop.tables["orders"] = {.key = "user", .columns = {id, user, {"note"}}};
  shop.tables["users"] = {.key = "id", .columns = {id, {"name"}}};
  shop.tables["countries"] = {.what = table_layout::kind::global, .columns = {id}};
  return result;
}

/// The verdict on the last statement.
std::string_view verdict_after(const std::vector<std::string_view>& statements) {
  const auto basis = shop_basis();
  auto client = client_model{"shop"};
  auto result = std::string_view{};
  for (const auto x : statements)
    result = to_string(client.execute(x, true, basis).verdict);
  return result;
}

// The keys 1 and 2 are in different slots.
constexpr auto write_1 = "delete from orders where user = 1";
constexpr auto write_2 = "delete from orders where user = 2";

TEST_CASE("sql advice: verdicts on single statements") {
  CHECK(verdict_after({"select * from people"}) == "unchanged");
  CHECK(verdict_after({"use blog", "select * from orders"}) == "unchanged");
  CHECK(verdict_after({"select * from orders where user = 1"}) == "one slot");
  CHECK(verdict_after({"select * from orders where user = ?"}) == "one slot");
  CHECK(verdict_after({"insert into orders (user) values (1)"}) == "one slot");
  CHECK(verdict_after({"select * from orders"}) == "all slots");
  CHECK(verdict_after({"delete from orders where id = 5"}) == "all slots");
  CHECK(verdict_after({"select * from countries"}) == "one slot");
  CHECK(verdict_after({"delete from countries"}) == "all slots");
  CHECK(verdict_after({"select count(*) from orders"}) == "merged");
  CHECK(verdict_after({"alter table orders add x int"}) == "job");
  CHECK(verdict_after({"insert into orders (user) values (1), (2)"}) == "needs several");
  CHECK(verdict_after({"update orders set user = 2 where user = 1"}) == "refused");
  CHECK(verdict_after({"select * from people, wiki.pages"}) == "unchanged");
  CHECK(verdict_after({"select * from people, blog.posts"}) == "refused");
}

TEST_CASE("sql advice: a transaction may write to one slot") {
  CHECK(verdict_after({write_1, write_2}) == "one slot");
  CHECK(verdict_after({"begin", write_1, write_1}) == "one slot");
  CHECK(verdict_after({"begin", write_1, write_2}) == "needs several");
  CHECK(verdict_after({"begin", write_1, "delete from people"}) == "needs several");
  CHECK(verdict_after({"begin", "delete from wiki.a", "delete from b"}) == "unchanged");
  CHECK(verdict_after({"begin", write_1, "select * from orders"}) == "all slots");
  for (const auto* end : {"commit", "rollback", "begin", "create table t (a int)"})
    CHECK(verdict_after({"begin", write_1, end, write_2}) == "one slot");
  CHECK(
    verdict_after({"begin", "commit and chain", write_1, write_2}) == "needs several");
  for (const auto* off :
       {"SET autocommit=0", "set names utf8, @@session.AUTOCOMMIT := off"}) {
    CHECK(verdict_after({off, write_1, write_2}) == "needs several");
    CHECK(verdict_after({off, write_1, "set autocommit = 1", write_2}) == "one slot");
  }
  for (const auto* other : {"set global autocommit = 0", "set @autocommit = 0"})
    CHECK(verdict_after({other, write_1, write_2}) == "one slot");
}

TEST_CASE("sql advice: the write after a new key is taken to use that key") {
  const auto* new_user = "insert into users (name) values ('ann')";
  CHECK(verdict_after({"begin", new_user, write_1}) == "one slot");
  CHECK(verdict_after({"begin", new_user, write_2}) == "one slot");
  CHECK(verdict_after({"begin", new_user, write_1, write_2}) == "needs several");
  CHECK(verdict_after({"begin", new_user, new_user}) == "needs several");
  CHECK(verdict_after({"begin", write_1, new_user}) == "needs several");
}

TEST_CASE("sql advice: a form has no values") {
  const auto form = [](std::string_view x) { return form_of(x, {}); };
  CHECK(
    form("select /* x */ a.b,\n count(*) from t where c='secret';")
    == "select a.b, count(*) from t where c=?");
  CHECK(form("a in (1, 2,3,'4')") == "a in (?, ...)");
  CHECK(form("values (1,null),(2,'b'), (3,'c')") == "values (?, ...), ...");
  CHECK(form("values (1,now()),(2,now())") == "values (?, now()), ...");
  CHECK(form(std::string(100'000, '(')).size() < 1'000);
}

TEST_CASE("sql advice: each connection has its database and its transaction") {
  using enum log_entry::kind;
  const auto basis = shop_basis();
  auto tally = sql::tally{basis};
  for (const auto& x : std::vector<log_entry>{
         {connect, 1, 1, "blog"},
         {query, 1, 2, write_1},
         {query, 2, 3, "begin"},
         {database, 1, 4, "shop"},
         {query, 1, 5, write_1},
         {query, 2, 6, fmt::format("{};\n{}", write_2, write_1)},
         {quit, 2, 8},
         {connect, 2, 9, "shop"},
         {prepare, 2, 10, "delete from orders where user = ?"},
         {execute, 2, 11, write_1},
         {prepare, 2, 12, "select * from orders where user = 1 order by ?"}})
    tally.take(x);
  CHECK(tally.count(verdict_kind::unchanged) == 2);
  CHECK(tally.guessed_clients() == 1);
  const auto keyed = tally.forms(verdict_kind::one_slot);
  REQUIRE(keyed.size() == 1);
  CHECK(keyed[0].count == 3);
  CHECK(keyed[0].line == 5);
  CHECK(tally.forms(verdict_kind::several).at(0).line == 7);
  CHECK(tally.forms(verdict_kind::refused).at(0).remedy == "Name the column there");
}

TEST_CASE("sql advice: rare forms make room, and the frequent ones stay") {
  const auto basis = shop_basis();
  auto tally = sql::tally{basis};
  for (std::size_t i = 0; i < sql::tally::forms_max + 100; ++i)
    tally.take(
      {.line = i,
       .text = fmt::format(
         "select c{} from orders where user = 1", i % 1'000 == 999 ? 999 : i)});
  const auto forms = tally.forms(verdict_kind::one_slot);
  CHECK(tally.has_dropped_forms());
  CHECK(tally.count(verdict_kind::one_slot) == sql::tally::forms_max + 100);
  CHECK(forms.size() < sql::tally::forms_max);
  CHECK(forms.at(0).count == 10);
}

} // namespace
} // namespace troupe::router
