#include "router/sql/protocol/dialect.hpp"

#include "actors/base/text.hpp"

#include <fmt/format.h>

namespace troupe::sql {

std::string_view to_string(sql_dialect x) {
  return x == sql_dialect::mysql ? "MySQL" : "MariaDB";
}

sql_dialect sql_dialect_of(std::string_view version) {
  return has_substring(version, "MariaDB") ? sql_dialect::mariadb : sql_dialect::mysql;
}

std::string version_failure(sql_dialect x, std::string_view version) {
  if (x == sql_dialect::mariadb || version_number(version) >= mysql_version_min)
    return {};
  return fmt::format(
    "it is MySQL {}, and troupe needs 8.0.26 or newer; upgrade the server", version);
}

// A major version of MariaDB has two numbers.
std::string text_for_untested(sql_dialect x, std::string_view version) {
  const auto number = version_number(version);
  if (x == sql_dialect::mysql ? number / 10'000 == 8 : number / 100 == 1'011)
    return {};
  return fmt::format(
    "{} {}.{}, and troupe is tested only with MariaDB 10.11 and MySQL 8", to_string(x),
    number / 10'000, number / 100 % 100);
}

} // namespace troupe::sql
