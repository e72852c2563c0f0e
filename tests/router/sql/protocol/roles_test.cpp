#include "router/sql/protocol/roles.hpp"

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

using state = published_roles::state;

published_roles roles_of_three() {
  const auto a = actors::address{"10.0.0.1", 3306};
  const auto b = actors::address{"10.0.0.2", 3306};
  const auto c = actors::address{"10.0.0.3", 3306};
  return {4, state::serving, {a, b, c}, b, {a}, {}};
}

TEST_CASE("sql roles: the catalog's entry has master, readers and epoch") {
  const auto roles = roles_of_three();
  const auto read = read_sql_roles(print_sql_roles(roles));
  REQUIRE(read);
  CHECK(*read == roles);
}

TEST_CASE("sql roles: there is no master while another one is chosen") {
  auto roles = roles_of_three();
  roles.what = state::switching;
  const auto read = read_sql_roles(print_sql_roles(roles));
  REQUIRE(read);
  CHECK_FALSE(read->master);
  CHECK(read->what == state::switching);
}

TEST_CASE("sql roles: what is no entry is refused") {
  CHECK(read_sql_roles("serving") == ec::malformed);
}

} // namespace
} // namespace troupe::router
