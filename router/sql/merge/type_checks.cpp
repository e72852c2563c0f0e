#include "router/sql/merge/type_checks.hpp"

#include "router/sql/protocol/failures.hpp"

#include <set>
#include <string>

#include <fmt/format.h>

namespace troupe::sql::merging {

namespace {

std::optional<sql_error> check_formula(const merge_task& task, const formula& x) {
  auto collations = std::set<std::string>{};
  auto has_weak_text = false;
  for (const auto& part : x.pieces)
    for (const auto i : part.operands) {
      const auto& type = task.types[i];
      const auto is_column = task.form.operands[i].is_column;
      if (x.is_choice || part.what == piece::kind::distinct_count)
        continue;
      if (part.what == piece::kind::bits && type.what != value_type::kind::integer)
        return cannot_merge("a bit aggregate of bytes", "Cast its argument to UNSIGNED");
      if (type.what == value_type::kind::listed)
        return cannot_compute("an ENUM or a SET");
      if (part.what != piece::kind::any && part.what != piece::kind::extreme)
        continue;
      if (x.has_calls && (type.has_zeros || type.what == value_type::kind::bit))
        return cannot_compute("a function of BIT or ZEROFILL");
      // A server remembers that a text is JSON, and that a number is a truth value.
      if (x.makes_json && (!is_column || type.collation == "utf8mb4_bin"))
        return cannot_compute("a JSON function of this value");
      if (type.what == value_type::kind::text) {
        collations.insert(type.collation);
        has_weak_text |= !is_column;
      }
    }
  if (has_weak_text && collations.size() > 1)
    return cannot_compute("texts of several collations");
  return std::nullopt;
}

std::optional<sql_error>
check_output(const merge_task& task, const formula& x, const value_type& result) {
  for (const auto& part : x.pieces) {
    if (part.what == piece::kind::text || part.what == piece::kind::distinct_count)
      continue;
    const auto i = part.operands[0];
    const auto is_real = task.types[i].what == value_type::kind::real;
    if (
      result.is_string() && is_real && task.types[i].has_fixed_scale
      && !keeps_scale(task.form.operands[i]))
      return cannot_compute("a DOUBLE of fixed scale as text");
    // Without a temporary table, AVG divides in floating point if that is what is asked for.
    if (
      result.what == value_type::kind::real && !is_real
      && part.what == piece::kind::average && task.form.is_streamed())
      return cannot_compute("an exact AVG in floating point");
  }
  return std::nullopt;
}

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
  const merge_task& task, const std::vector<column_definition>& columns) {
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

std::optional<sql_error>
check_types(const merge_task& task, const std::vector<column_definition>& columns) {
  const auto& form = task.form;
  for (auto i = std::size_t{0}; i < form.operands.size(); ++i) {
    const auto& x = form.operands[i];
    if (task.types[i].what == value_type::kind::other && (x.needs_key || x.needs_value))
      return cannot_merge("by JSON or geometry", "Cast it to a string or a number");
  }
  auto formulas = std::vector<const formula*>{};
  for (auto i = std::size_t{0}; i < form.outputs.size(); ++i) {
    if (!form.outputs[i])
      continue;
    formulas.push_back(&*form.outputs[i]);
    if (auto failure = check_output(task, *form.outputs[i], type_of(columns[i])))
      return failure;
  }
  if (form.having)
    formulas.push_back(&*form.having);
  for (const auto& x : form.order) {
    formulas.push_back(&x.value);
    // A server chooses by the text, and then sorts by the number or the text, as its plan says.
    const auto i = x.value.is_choice ? x.value.pieces[0].operands[0] : 0;
    if (
      x.value.is_choice && task.types[i].what == value_type::kind::listed
      && form.operands[i].what == operand::kind::extreme)
      return cannot_merge(
        "an order by MIN or MAX of an ENUM or a SET", "Cast the argument to CHAR");
  }
  for (const auto* x : formulas)
    if (auto failure = check_formula(task, *x))
      return failure;
  return std::nullopt;
}

bool keeps_scale(const operand& x) { return x.is_column && x.what != operand::kind::sum; }

sql_error cannot_compute(std::string_view what) {
  return cannot_merge(
    fmt::format("an expression of aggregates with {}", what),
    "Select its parts and compute it in the program");
}

} // namespace troupe::sql::merging
