#include "router/sql/keeper/grants.hpp"
#include "router/sql/protocol/lexer.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router::test {

using namespace troupe::sql;

namespace {

using grant_level = grant_target::kind;
using statements = std::vector<std::string>;

struct grants_fixture {
  sql::grants home{true, {{"app", {"native", "A"}}}};
  sql::grants target = home;
  principal& at_home = home.holders["app"];
  principal& at_target = target.holders["app"];
  object_set objects;

  statements plan(const std::string& schema = "shop__00") {
    return schema_grants(home, "shop", target, schema, objects, schema == "shop");
  }
};

} // namespace

TEST_CASE("sql grants: patterns match as in a server") {
  for (const auto* x : {"my_shop", R"(my\_shop)", "%", "m%p", "my%%", "_______", "%o_"})
    CHECK(pattern_matches(x, "my_shop"));
  for (const auto* x : {"", "my", R"(m\__shop)", R"(my\%)", "%x%", "my_shop_"})
    CHECK_FALSE(pattern_matches(x, "my_shop"));
}

TEST_CASE_FIXTURE(grants_fixture, "sql grants: a slot gets the most specific right") {
  at_home.rights[{grant_level::schema, "s%"}] = {{"DROP", ""}};
  at_home.rights[{grant_level::schema, "sho_"}] = {{"SELECT", ""}, {"GRANT OPTION", ""}};
  CHECK(
    plan() == statements{R"(GRANT SELECT ON `shop\_\_00`.* TO app WITH GRANT OPTION)"});
  at_target.rights[{grant_level::schema, "shop%"}]
    = {{"SELECT", ""}, {"GRANT OPTION", ""}};
  CHECK(plan().empty());
}

TEST_CASE_FIXTURE(grants_fixture, "sql grants: what the home schema lacks is revoked") {
  at_target.rights[{grant_level::schema, R"(shop\_\_00)"}] = {{"INSERT", ""}};
  at_target.rights[{grant_level::table, "shop__00", "t"}] = {{"UPDATE", "c"}};
  at_target.rights[{grant_level::schema, "blog"}] = {{"INSERT", ""}};
  const auto revoked = statements{
    "REVOKE UPDATE (`c`) ON TABLE `shop__00`.`t` FROM app",
    R"(REVOKE INSERT ON `shop\_\_00`.* FROM app)"};
  CHECK(plan() == revoked);
  // It is another person's account.
  at_home.rights[{grant_level::schema, "shop"}] = {{"INSERT", ""}};
  at_home.hash = "B";
  CHECK(plan() == revoked);
}

TEST_CASE_FIXTURE(
  grants_fixture, "sql grants: a right on a column waits for the column") {
  at_home.rights[{grant_level::table, "shop", "t"}] = {{"SELECT", "c"}};
  CHECK(plan().empty());
  CHECK(plan("shop") == statements{"GRANT SHOW VIEW ON `shop`.* TO app"});
  objects.insert({{grant_level::table, "shop__00", "t"}, "c"});
  CHECK(plan() == statements{"GRANT SELECT (`c`) ON TABLE `shop__00`.`t` TO app"});
}

TEST_CASE("sql grants: roles bring their members, and members their roles") {
  auto home = sql::grants{};
  home.holders["reader"].rights[{grant_level::schema, "shop"}] = {{"SELECT", ""}};
  home.holders["ann"].rights[{grant_level::role, {}, "reader"}] = {{"USE", ""}};
  home.holders["ann"].rights[{grant_level::role, {}, "staff"}] = {{"USE", ""}};
  home.holders["bob"].rights[{grant_level::role, {}, "staff"}] = {{"USE", ""}};
  home.holders["admin"].rights[{}] = {{"SUPER", ""}};
  CHECK(holders_for(home, "shop", false) == std::set<grantee>{"ann", "reader", "staff"});
  CHECK(holders_for(home, "blog", true) == std::set<grantee>{"admin"});
}

TEST_CASE_FIXTURE(grants_fixture, "sql grants: a pattern for slots alone is overridden") {
  at_home.rights[{grant_level::schema, R"(shop\_%)"}] = {{"DROP", ""}};
  at_target = at_home;
  const auto mask = std::string{R"(GRANT SHOW VIEW ON `shop\_\_00`.* TO app)"};
  CHECK(plan() == statements{mask});
  auto& exact = at_target.rights[{grant_level::schema, R"(shop\_\_00)"}];
  exact = {{"INSERT", ""}};
  CHECK(plan() == statements{mask, R"(REVOKE INSERT ON `shop\_\_00`.* FROM app)"});
  exact = {{"SHOW VIEW", ""}};
  CHECK(plan().empty());
  CHECK(
    schema_grants({}, {}, target, "shop__00", {}, false)
    == statements{R"(REVOKE SHOW VIEW ON `shop\_\_00`.* FROM app)"});
}

TEST_CASE_FIXTURE(grants_fixture, "sql grants: unrelated roles of one name stay apart") {
  const auto member = grant_target{grant_level::role, {}, "reader"};
  home.holders["reader"].rights[{grant_level::schema, "shop"}] = {{"SELECT", ""}};
  at_home.rights[member] = {{"USE", ""}};
  auto& role = target.holders["reader"];
  auto former = sql::grants{};
  const auto is_namesake = [&] {
    mark_namesakes(home, former, "shop", target);
    return role.is_namesake;
  };
  CHECK_FALSE(is_namesake());
  role.rights[{grant_level::schema, "blog"}] = {{"SELECT", ""}};
  CHECK(is_namesake());
  CHECK(plan().empty());
  at_target.rights[member] = {{"USE", ""}};
  CHECK_FALSE(is_namesake());
  CHECK(plan().size() == 1);
  target.holders["bob"].rights[member] = {{"USE", ""}};
  CHECK(is_namesake());
  SUBCASE("a former member is no stranger") {
    former.holders["bob"] = target.holders["bob"];
    CHECK_FALSE(is_namesake());
  }
  SUBCASE("a role that has the rights keeps them") {
    role.rights[{grant_level::schema, R"(shop\_\_00)"}] = {{"SELECT", ""}};
    CHECK_FALSE(is_namesake());
  }
}

TEST_CASE_FIXTURE(
  grants_fixture, "sql grants: a role with a pattern for slots is found") {
  auto& rights = home.holders["staff"].rights;
  at_home.rights[{grant_level::role, {}, "staff"}] = {{"USE", ""}};
  rights[{grant_level::schema, R"(shop\_%)"}] = {{"DROP", ""}};
  CHECK(role_with_wider_pattern(home, "shop", "shop__try") == "staff");
  rights[{grant_level::schema, "shop"}] = {{"DROP", ""}};
  CHECK(role_with_wider_pattern(home, "shop", "shop__try").empty());
}

TEST_CASE("sql grants: only hashes without salt prove another password") {
  CHECK(passwords_differ({"mysql_native_password", "A"}, {"mysql_native_password", "B"}));
  CHECK(passwords_differ({"caching_sha2_password", "A"}, {"caching_sha2_password", ""}));
  CHECK_FALSE(
    passwords_differ({"caching_sha2_password", "A"}, {"caching_sha2_password", "B"}));
}

} // namespace troupe::router::test
