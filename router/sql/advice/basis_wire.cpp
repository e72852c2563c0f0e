#include "router/sql/advice/basis_wire.hpp"

#include "router/sql/map/map_wire.hpp"

#include <utility>

namespace troupe::sql {

expected<advice_basis>
read_sql_basis(const sql::v1::SqlBasisQuery::Reply& x, std::string database) {
  auto map = read_sql_map(x.overlay().map());
  if (!map)
    return map.error();
  auto result = advice_basis{
    .map = std::move(*map),
    .database = std::move(database),
    .merge_bytes_max = x.merge_bytes_max(),
    .allows_several = x.allows_several()};
  result.syntax.is_mysql = x.overlay().is_mysql();
  if (x.overlay().server_version() != 0)
    result.syntax.version = x.overlay().server_version();
  return result;
}

} // namespace troupe::sql
