/// What the tests of simulated groups share.
#pragma once

#include "tests/router/sql/supervisor/group_world.hpp"

#include <chrono>
#include <cstdint>
#include <cstdlib>

#include <doctest/doctest.h>

namespace troupe::router {

using namespace troupe::sql;

inline std::uint64_t number_from(const char* variable, std::uint64_t otherwise) {
  const auto* text = std::getenv(variable);
  return text == nullptr ? otherwise : std::strtoull(text, nullptr, 10);
}

/// Lets the test case run once for each.
inline sql_dialect each_dialect() {
  auto result = sql_dialect::mariadb;
  SUBCASE("MariaDB") {}
  SUBCASE("MySQL") { result = sql_dialect::mysql; }
  return result;
}

inline void check(group_world& world) {
  for (const auto& x : world.violations)
    FAIL_CHECK(x);
}

struct three_servers {
  three_servers() { world.run(std::chrono::seconds{10}); }
  group_world world{1, 3, each_dialect()};
};

inline const auto own_domain
  = group_change{.what = group_change::kind::domain, .domain = 1007};

inline const auto binlog_filter
  = wrong_setting{{"binlog_do_db", "", sql::remedy::remove}, "app"};

} // namespace troupe::router
