#include "router/sql/advice/basis_wire.hpp"

#include "actors/base/saved_text.hpp"
#include "actors/base/text.hpp"
#include "router/sql/map/map_wire.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router {

expected<sql_advice_basis>
read_sql_basis(const sql::v1::SqlBasisQuery::Reply& x, std::string database) {
  auto map = read_sql_map(x.overlay().map());
  if (!map)
    return map.error();
  auto result = sql_advice_basis{
    .map = std::move(*map),
    .database = std::move(database),
    .merge_bytes_max = x.merge_bytes_max(),
    .allows_several = x.allows_several()};
  result.syntax.is_mysql = x.overlay().is_mysql();
  if (x.overlay().server_version() != 0)
    result.syntax.version = x.overlay().server_version();
  return result;
}

std::string sql_shown_line(std::string_view text, std::size_t characters_max) {
  auto result = std::string{};
  for (text = without_spaces(text); !text.empty(); --characters_max) {
    if (characters_max == 0)
      return result + "...";
    const auto size = utf8_size(text);
    if (size == 0)
      result += '?';
    else if (static_cast<unsigned char>(text.front()) < ' ')
      result += ' ';
    else
      result += text.substr(0, size);
    text.remove_prefix(std::max<std::size_t>(size, 1));
  }
  return result;
}

} // namespace troupe::router
