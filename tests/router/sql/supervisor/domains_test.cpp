#include "router/sql/supervisor/domains.hpp"

#include <cstdint>
#include <set>
#include <string>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

TEST_CASE("sql domains: a slave with a domain that the master lacks gets a warning") {
  const auto master = sql::position{"1001-1-5"};
  CHECK(warn_of_extra_domain(sql::position{"1001-1-9"}, master).empty());
  CHECK(warn_of_extra_domain(sql::position{"7-2-1,1001-1-5"}, master)
          .starts_with("it has the GTID domain 7,"));
}

TEST_CASE("sql domains: each group gets another one, until none is left") {
  auto all = record_map{};
  auto taken = std::set<std::uint32_t>{};
  for (auto i = 0; i < 399; ++i) {
    const auto group = "g" + std::to_string(i);
    const auto domain = domain_for(group, all);
    REQUIRE(domain);
    REQUIRE(is_own_domain(*domain));
    REQUIRE(taken.insert(*domain).second);
    all[group].domain = *domain;
  }
  CHECK(*domain_for("g7", all) == all["g7"].domain);
  CHECK(domain_for("last", all) == ec::wrong_state);
}

TEST_CASE("sql domains: groups that do not know of each other differ") {
  CHECK(*domain_for("g1", {}) != *domain_for("g2", {}));
}

TEST_CASE("sql domains: groups that share one get a warning and another one") {
  auto all = record_map{{"a", {}}};
  CHECK(warn_of_domain("a", all).empty());
  for (const auto shared : {0U, 1200U}) {
    all["a"].domain = all["b"].domain = shared;
    CHECK(warn_of_domain("b", all).ends_with("use 'sql domain b'"));
    all["b"].domain = *domain_for("b", all);
    CHECK(warn_of_domain("a", all).empty());
  }
}

TEST_CASE("sql domains: the ranges of server_id do not overlap") {
  CHECK(server_id_of(0, 2, 0) == 2);
  CHECK(server_id_of(0, 2, 3) == 30'002);
  CHECK(server_id_of(1001, 2, 0) == 10'000'002);
  CHECK(server_id_of(1001, 999, 9'999) == 19'999'999);
  CHECK(server_id_of(1001, 2, 10'000) == 10'001'002);
  CHECK(server_id_of(1399, 999, 9'999) == 3'999'999'999);
}

} // namespace
} // namespace troupe::router
