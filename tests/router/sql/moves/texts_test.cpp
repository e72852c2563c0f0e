#include "router/sql/moves/fence.hpp"
#include "router/sql/moves/objects.hpp"
#include "router/sql/moves/obstacles.hpp"
#include "router/sql/moves/tables.hpp"

#include <set>
#include <string>
#include <utility>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

TEST_CASE("sql move texts: values stay values in an insert") {
  const auto table = moved_table{
    "t", false, {{"a`", "blob"}, {"b", "enum"}, {"g", "int", "", true}, {"c", "inet6"}}};
  auto inserts = insert_builder{table, "`t`"};
  CHECK(inserts.add("\x02'\\\x01"
                    "7\x03::1"));
  CHECK(inserts.add("\xfb\xfb\xfb"));
  CHECK(
    inserts.take()
    == R"(INSERT INTO `t` (`a```, `b`, `c`) VALUES (_binary'\'\\',7,'::1'),(NULL,NULL,NULL))");
  CHECK_FALSE(inserts.add("\x05x"));
}

TEST_CASE("sql move texts: only the status of an event is changed") {
  const auto with = [](const std::string& status) {
    return "CREATE EVENT `a PRESERVE ENABLE` ON SCHEDULE EVERY 1 DAY ON COMPLETION PRESERVE "
           + status + " DO SELECT ' PRESERVE ENABLE'";
  };
  CHECK(disabled_event(with("ENABLE")) == with("DISABLE"));
  CHECK(disabled_event(with("DISABLE")) == with("DISABLE"));
  CHECK_FALSE(disabled_event("CREATE EVENT e"));
}

TEST_CASE("sql move texts: names with dots are found outside literals") {
  const auto found = dotted_names(R"(select `a``b`.`t`.c, 'x.y\'z.w' from d.u where e.)");
  CHECK(
    (found == std::set<std::pair<std::string, std::string>>{{"a`b", "t"}, {"d", "u"}}));
}

TEST_CASE("sql move texts: one statement fences all tables") {
  CHECK(
    fence_statement("s", {{"a"}, {"b`"}})
    == "RENAME TABLE `s`.`a` TO `s`.`troupe_fence_0`, `s`.`b``` TO `s`.`troupe_fence_1`");
  CHECK(fence_statement("s", {}).empty());
}

} // namespace
} // namespace troupe::router
