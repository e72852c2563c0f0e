#include "router/sql/protocol/table.hpp"

#include "actors/base/containers.hpp"
#include "router/sql/protocol/result.hpp"

#include <cstddef>
#include <utility>

namespace troupe::sql {

std::optional<std::vector<sql_row>> read_sql_rows(std::string_view answer) {
  auto all = read_sql_result(answer);
  if (!all || all->failure)
    return std::nullopt;
  auto result = std::vector<sql_row>{};
  for (auto& values : all->rows) {
    auto& row = result.emplace_back();
    for (std::size_t i = 0; i < values.size(); ++i)
      if (values[i])
        row.emplace(all->columns[i].name, std::move(*values[i]));
  }
  return result;
}

std::string filter_sql_rows(std::string_view answer, std::string_view value) {
  auto all = read_sql_result(answer);
  if (!all)
    return std::string{answer};
  std::erase_if(all->rows, [value](const sql_values& x) { return x.front() != value; });
  return print_sql_result(*all);
}

std::string value_of(const sql_row& row, std::string_view column) {
  return find_or(row, column);
}

} // namespace troupe::sql
