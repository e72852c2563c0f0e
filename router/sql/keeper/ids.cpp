#include "router/sql/keeper/work.hpp"

#include <algorithm>
#include <limits>

#include <fmt/format.h>

namespace troupe::router {

std::uint64_t take_sql_ids(
  sql_world& world, const std::string& database, const std::string& table,
  std::uint64_t count, std::uint64_t above) {
  constexpr auto attempts = 200;
  const auto key = fmt::format("sql-id/{}/{}", database, table);
  for (auto i = 0; i < attempts; ++i) {
    const auto stored = world.read_row(key);
    const auto given = sql_count_in(stored.value);
    const auto highest = std::max(given, above);
    if (
      std::max(count, std::uint64_t{1})
      > std::numeric_limits<std::uint64_t>::max() - highest)
      sql_throw(
        ec::too_large, fmt::format("the ids of {}.{} are used up", database, table));
    if (
      highest + count == given
      || world.write_row(key, std::to_string(highest + count), stored.version))
      return highest + 1;
  }
  sql_throw(ec::busy, "too many nodes take ids at the same time; try again");
}

} // namespace troupe::router
