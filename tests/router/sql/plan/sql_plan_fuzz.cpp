// Plans damaged statements. See tests/support/fuzz.hpp for the arguments.
#include "tests/router/sql/plan/shop.hpp"
#include "tests/support/fuzz.hpp"

#include <array>
#include <ctime>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::test {
using namespace troupe::sql;

namespace {

constexpr auto statements = std::to_array<std::string_view>({
  "select o.id, shop.o.total + 1 from orders o left join users u on u.id = o.user_id where user_id = 7",
  "select total, count(*) from orders natural join items group by 1 having sum(n) > 1 order by 2 limit 3",
  "select * from notes n join ( a, b ) using ( c ) where d in ( select e from f ) for update",
  "with recursive c ( a ) as ( select 1 union select a from c ) select * from c, countries",
  "select * from ( select distinct user_id k from orders ) d where ( k, 1 ) in ( ( 7, 1 ), ( 5, 1 ) )",
  "select case when a then ( select 1 from tags where tag = _utf8'a' ) end from blobs where k = x'61'",
  "select match ( a ) against ( 'b' ), last_insert_id ( ) from users where id between 1 and 2 or id = 3",
  "insert into orders ( user_id, total ) values ( 7, 'a' ), ( '4', default ) on duplicate key update id = id",
  "insert into users set id = null, name = 1 returning id",
  "insert into notes values ( 1, ( select 2 ) ) as new ( a, b )",
  "replace into items select * from items where user_id = 7",
  "insert into countries values ( ), ( )",
  "update users u join orders o on o.user_id = u.id set total = 1, user_id = 7 where u.id = 7",
  "update notes set a = 1 where b order by id limit 1",
  "delete orders, n.* from orders, countries n where total = code",
  "delete from rates using rates, countries",
  "create table later ( k int references shop.users ( id ) ) union = ( a, b )",
  "alter table notes rename to shop.b, exchange partition p with table c",
  "create definer = a@b view v as select * from countries with check option",
  "create trigger t before insert on notes for each row begin prepare s from 'do 1'; end",
  "lock tables orders as o read local, notes write",
  "analyze table orders, logs persistent for all",
  "explain format = json select * from orders",
  "set statement a = 1 for show columns from orders in shop where 1",
  "grant select on shop.* to a@b; rollback to savepoint a",
  "/*!40000 drop table if exists orders, items */; execute immediate 'select 1' using 2",
});

constexpr auto parts = std::to_array<std::string_view>(
  {" from orders ",
   " join items ",
   " (select 1 from users) ",
   "shop.",
   " union select ",
   " table orders ",
   "(",
   ")",
   "{",
   "}",
   ",",
   ".",
   ";",
   "'",
   "`",
   "\"",
   "\\",
   "/*",
   "*/",
   "/*!",
   "/*M!100100 ",
   "-- ",
   "#",
   "\n",
   "@",
   "?",
   "*",
   "=",
   " as ",
   " on ",
   " or ",
   " not ",
   "1e5",
   "0x",
   "\xbf",
   " values ",
   " into ",
   " interval "});

/// Replaces, drops and repeats words, so that most of the result still has a grammar.
std::string shuffled(std::string_view text, random_source& random) {
  auto result = std::string{};
  while (!text.empty()) {
    const auto word = text.substr(0, std::min(text.find(' '), text.size() - 1) + 1);
    text.remove_prefix(word.size());
    const auto choice = random.below(40);
    if (choice == 0) {
      const auto other = any_of(statements, random);
      const auto at = other.rfind(' ', random.below(other.size())) + 1;
      result.append(other.substr(at, other.find(' ', at + random.below(30)) - at))
        .append(" ");
    } else if (choice == 1) {
      result += any_of(parts, random);
    }
    for (auto count = choice == 2 ? 0 : choice == 3 ? 2 : 1; count > 0; --count)
      result += word;
  }
  return result;
}

/// Whether it is a read or write in which a split table of the home schema follows FROM, JOIN,
/// INTO or UPDATE, where a server would take it for a table.
bool uses_model(std::string_view text, const sql::syntax& syntax) {
  auto all = std::vector<lexeme>{};
  auto words = lexer{text, syntax};
  do
    all.push_back(words.next());
  while (all.back().what != lexeme::kind::end);
  if (
    !all[0].is("select") && !all[0].is("insert") && !all[0].is("update")
    && !all[0].is("delete"))
    return false;
  auto has_query = std::vector<bool>{!all[0].is("insert")}; // For each level of brackets.
  auto result = false;
  for (std::size_t i = 0; i + 2 < all.size(); ++i) {
    const auto& x = all[i];
    if (x.inner == "later") // The server refuses it, because that table does not exist.
      return false;
    if (i > 0 && all[i - 1].is(".") && x.is_name())
      continue;
    if (x.is("(") || x.is("{"))
      has_query.push_back(false);
    else if ((x.is(")") || x.is("}")) && has_query.size() > 1)
      has_query.pop_back();
    else if (x.is("select"))
      has_query.back() = true;
    const auto announces = ((x.is("from") || x.is("join")) && has_query.back())
                           || (x.is("into") && i == 1 && all[0].is("insert"))
                           || (x.is("update") && i == 0);
    const auto* table
      = all[i + 1].is_name() ? shop_map().find("shop", all[i + 1].inner) : nullptr;
    result = result
             || (announces && table && table->what == table_layout::kind::split
                 && !table->columns.empty() && !all[i + 2].is("."));
  }
  return result && all[all.size() - 2].inner != "later";
}

/// Returns whether the plan has pieces.
bool plan_one(random_source& random) {
  auto text = shuffled(any_of(statements, random), random);
  if (random.below(3) == 0)
    text = damaged(text, parts, random);
  auto context
    = shop_context(random.below(2) == 0 ? "" : "STRICT_ALL_TABLES,PIPES_AS_CONCAT");
  context.syntax.is_mysql = random.below(4) == 0;
  context.syntax.has_escapes = random.below(8) > 0;
  context.syntax.has_ansi_quotes = random.below(8) == 0;
  context.syntax.charset
    = random.below(8) == 0 ? sql::syntax::pairs::gbk : sql::syntax::pairs::none;
  context.takes_many = random.below(2) == 0;
  context.is_whole = random.below(20) > 0;
  context.has_parameters = random.below(4) == 0;
  if (random.below(4) > 0)
    context.first_id = context.insert_id = random.below(100) + 1;
  const auto before = std::clock();
  const auto plan = plan_sql(text, context);
  expect(
    std::clock() - before < CLOCKS_PER_SEC, text,
    "it took more than a second of CPU time");
  expect(plan.length <= text.size(), text, "the length is beyond the text");
  expect(plan.length > 0 || text.empty(), text, "the length is 0");
  expect(context.takes_many || plan.length == text.size(), text, "the text was split");
  const auto is_plain = plan.what == sql::plan::kind::plain;
  expect(
    !is_plain || !uses_model(text.substr(0, plan.length), context.syntax), text,
    "it is plain");
  for (const auto& x : plan.pieces)
    expect(!uses_model(x.text, context.syntax), text, "a piece uses a model: " + x.text);
  expect(
    (plan.what == sql::plan::kind::refused) == !plan.why.text.empty(), text, "no reason");
  return !plan.pieces.empty();
}

} // namespace
} // namespace troupe::router::test

int main(int count, char** arguments) {
  using namespace troupe::router::test;
  auto routed = std::size_t{0};
  run_fuzzer(count, arguments, [&](troupe::random_source& random) {
    for (auto i = 0; i < 100; ++i)
      routed += plan_one(random) ? 1 : 0;
  });
  expect(routed > 0, "", "no statement was routed");
}
