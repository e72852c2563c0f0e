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

} // namespace troupe::sql
