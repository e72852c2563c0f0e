#include "router/sql/merge/exact_reals.hpp"

#include "router/sql/map/refusal.hpp"

#include <string_view>

namespace troupe::router::merging {

namespace {

bool is_rounded_as_text(const value_type& x) {
  return x.what == value_type::kind::real
         && (x.is_float || (x.has_fixed_scale && x.scale > 0));
}

bool is_call_of(tokens xs, std::string_view name) {
  return xs.size() > 3 && xs.front().size == xs.size()
         && (xs.front().role == token::use::call || xs.front().role == token::use::aggregate)
         && name_of(xs.front()) == name;
}

/// Its value is one that a table has stored.
bool is_stored_value(tokens xs) {
  const auto is_extreme = is_call_of(xs, "min") || is_call_of(xs, "max");
  return is_column(is_extreme ? unwrapped(xs.subspan(2, xs.size() - 3)) : xs);
}

} // namespace

std::variant<sql_error, std::vector<std::size_t>> find_rounded_items(
  const merge_task& task, const std::vector<sql_column_definition>& columns) {
  auto result = std::vector<std::size_t>{};
  for (auto i = std::size_t{0}; i < columns.size(); ++i) {
    if (!is_rounded_as_text(type_of(columns[i])))
      continue;
    const auto value = unwrapped((*task.items)[i].value);
    const auto& output = task.form.outputs[i];
    if (is_stored_value(value) && (!output || output->is_choice))
      result.push_back(i);
    else if (!is_call_of(value, "round") || !type_of(columns[i]).has_fixed_scale)
      return sql_refusal(
        "A merge would round an expression of type FLOAT or DOUBLE(M, D) in a prepared "
        "statement",
        "Use CAST(... AS DOUBLE) or ROUND(), or name the key");
  }
  return result;
}

void use_exact_items(const partial_query& query, std::vector<sql_values>& rows) {
  for (auto& row : rows)
    for (const auto& [item, column] : query.exact_items)
      row[item] = row[column];
}

} // namespace troupe::router::merging
