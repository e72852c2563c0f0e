#include "router/sql/protocol/known_tables.hpp"

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

std::vector<sql_row> view_of(const std::string& definition) {
  return {sql_row{{"kind", "VIEW"}, {"definition", definition}}};
}

std::vector<sql_row> table_in(const std::string& engine) {
  return {sql_row{{"kind", "BASE TABLE"}, {"engine", engine}}};
}

TEST_CASE("sql tables: a view is as safe as all that it uses") {
  auto x = sql::known_tables{};
  const auto judge = [&x](const char* name) {
    return x.judge("app", "shop", {{"", name}});
  };
  CHECK(judge("v").missing == table_name{"shop", "v"});
  x.learn("app", {"shop", "v"}, view_of("select `a` from `shop`.`t`"));
  CHECK(judge("v").missing == table_name{"shop", "t"});
  x.learn("app", {"shop", "t"}, table_in("InnoDB"));
  CHECK(judge("v").is_safe);
  CHECK_FALSE(judge("v").missing);
  CHECK(x.judge("other", "shop", {{"", "t"}}).missing);

  x.learn("app", {"shop", "t"}, view_of("select `tenant`() AS `a`"));
  CHECK_FALSE(judge("v").is_safe);
  x.learn("app", {"shop", "t"}, view_of("")); // The client may not see it.
  CHECK_FALSE(judge("v").is_safe);
  x.learn("app", {"shop", "t"}, view_of("select 1 from v"));
  CHECK_FALSE(judge("v").is_safe);
  x.learn("app", {"shop", "t"}, table_in("MEMORY"));
  CHECK_FALSE(judge("v").is_safe);
  x.forget();
  CHECK(judge("v").missing);
}

} // namespace
} // namespace troupe::router
