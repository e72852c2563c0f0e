#include "router/sql/merge/final_query.hpp"

#include "actors/base/text.hpp"
#include "router/sql/merge/type_checks.hpp"
#include "router/sql/protocol/failures.hpp"

#include <chrono>
#include <map>
#include <unordered_map>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::sql::merging {

namespace {

using type_kind = value_type::kind;

/// Whether a JSON_TABLE takes the date as it is.
bool is_storable_date(std::string_view text, bool takes_zeros) {
  if (text.size() < 10)
    return false;
  const auto month = parse_number<unsigned>(text.substr(5, 2)).value_or(0);
  const auto day = parse_number<unsigned>(text.substr(8, 2)).value_or(0);
  if (month == 0 || day == 0)
    return takes_zeros && text.starts_with("0000-00-00");
  const auto year = std::chrono::year{parse_number<int>(text.substr(0, 4)).value_or(0)};
  return (year / std::chrono::month{month} / std::chrono::day{day}).ok();
}

class final_writer {
public:
  final_writer(const merge_task& task, const partial_query& partial)
      : task_{task}, form_{task.form}, partial_{partial} {
    for (auto i = std::size_t{0}; i < form_.operands.size(); ++i) {
      const auto& x = form_.operands[i];
      keys_.push_back(x.needs_key ? add(key_field(i)) : 0);
      values_.push_back(x.needs_value ? add(value_field(i)) : 0);
    }
  }

  std::variant<sql_error, final_query> run(const std::vector<sql_values>& rows) {
    const auto json = write_rows(fields_, rows);
    if (!json)
      return unexpected_result();
    const auto table = json_table(fields_, *json, task_.session.is_mysql);
    if (!table)
      return cannot_merge("numbers of more than 65 digits", "Round them");
    check_values(rows);
    check_long_keys(rows);
    auto result = final_query{};
    for (const auto& x : form_.outputs)
      result.keys.push_back(
        x && x->is_choice ? std::optional{fields_[keys_[x->pieces[0].operands[0]]]}
                          : std::nullopt);
    if (!form_.regroups)
      result.text = row_query(*table);
    else
      result.text = form_.distinct.empty() ? group_query(*table) : distinct_query(*table);
    if (failure_)
      return std::move(*failure_);
    return result;
  }

private:
  std::size_t add(field x) {
    const auto [found, is_new] = field_of_.emplace(
      fmt::format(
        "{} {} {} {}", x.column, static_cast<int>(x.how), x.type, x.scale.has_value()),
      fields_.size());
    if (is_new)
      fields_.push_back(std::move(x));
    return found->second;
  }

  [[nodiscard]] field key_field(std::size_t i) const {
    const auto& type = task_.types[i];
    const auto column = partial_.columns[i].key;
    const auto is_extreme = form_.operands[i].what == operand::kind::extreme;
    if (type.what == type_kind::text || (type.what == type_kind::listed && is_extreme))
      return {column, field::form::hex, {}, type.collation};
    if (type.what == type_kind::real)
      return {column, field::form::real, "DOUBLE"};
    return {
      column,
      type.what == type_kind::address ? field::form::address : field::form::number};
  }

  [[nodiscard]] field value_field(std::size_t i) const {
    const auto& type = task_.types[i];
    auto result = key_field(i);
    result.column = partial_.columns[i].value;
    const auto moment = [&](std::string name) {
      return field{result.column, field::form::moment, std::move(name)};
    };
    switch (type.what) {
      case type_kind::integer:
        result.type = type.is_year       ? "YEAR"
                      : type.is_unsigned ? "BIGINT UNSIGNED"
                                         : "BIGINT";
        result.how = type.is_year ? field::form::moment : field::form::number;
        break;
      case type_kind::bit:
        result.type = "BIGINT UNSIGNED";
        break;
      case type_kind::decimal:
        result.scale = type.scale;
        break;
      case type_kind::real:
        result.type = type.is_float ? "FLOAT" : "DOUBLE";
        if (type.has_fixed_scale && keeps_scale(form_.operands[i]))
          result.type += fmt::format("(255,{})", type.scale);
        break;
      case type_kind::date:
        return moment("DATE");
      case type_kind::time:
        return moment(fmt::format("TIME({})", type.scale));
      case type_kind::datetime:
      case type_kind::timestamp:
        return moment(fmt::format("DATETIME({})", type.scale));
      default:
        break;
    }
    return result;
  }

  void check_values(const std::vector<sql_values>& rows) {
    for (auto i = std::size_t{0}; i < form_.operands.size(); ++i) {
      const auto& columns = partial_.columns[i];
      const auto is_date
        = form_.operands[i].needs_value && fields_[values_[i]].type.starts_with("DATE");
      const auto takes_zeros
        = !task_.session.checks_zero_dates && task_.types[i].what != type_kind::timestamp;
      for (const auto& row : rows) {
        const auto& date = row[columns.value];
        if (is_date && date && !is_storable_date(*date, takes_zeros))
          failure_ = cannot_compute("a zero or invalid date");
        if (
          form_.operands[i].needs_value && task_.types[i].is_year && date
          && date->starts_with('0'))
          failure_ = cannot_compute("the year 0");
        if (columns.is_ambiguous && row[*columns.is_ambiguous] == "1")
          failure_ = cannot_merge(
            "this use of a TIMESTAMP in the hour that summer time repeats",
            "Set time_zone to an offset such as '+00:00'");
      }
    }
  }

  /// With a small LIMIT, MariaDB may compare only a quarter of `max_sort_length`. The slots and
  /// the final query could then disagree about whether the next term decides.
  void check_long_keys(const std::vector<sql_values>& rows) {
    if (task_.session.is_mysql || task_.limit.end() == all_rows)
      return;
    const auto bytes = task_.session.sort_bytes / 4;
    for (auto term = std::size_t{0}; term + 1 < form_.order.size(); ++term) {
      const auto& x = form_.order[term].value;
      if (!x.is_choice || task_.types[x.pieces[0].operands[0]].what != type_kind::text)
        continue;
      auto seen = std::map<std::string_view, std::string_view>{};
      for (const auto& row : rows) {
        const auto& text = row[partial_.columns[x.pieces[0].operands[0]].key];
        if (!text || text->size() < bytes)
          continue;
        const auto whole = std::string_view{*text};
        if (seen.emplace(whole.substr(0, bytes), whole).first->second != whole)
          failure_ = cannot_merge(
            fmt::format("an order of strings that differ only after {} bytes", bytes),
            "Raise max_sort_length");
      }
    }
  }

  [[nodiscard]] std::string key(std::size_t i) const {
    return fields_[keys_[i]].expression(keys_[i]);
  }

  [[nodiscard]] std::string value(std::size_t i) const {
    const auto& x = fields_[values_[i]];
    const auto text = x.expression(values_[i]);
    // MariaDB's COALESCE passes the bytes on without their character set. CONCAT adds it.
    return x.how == field::form::hex ? fmt::format("CONCAT({})", text) : text;
  }

  [[nodiscard]] std::string keys(const std::vector<std::size_t>& operands) const {
    auto result = std::vector<std::string>{};
    for (const auto i : operands)
      result.push_back(key(i));
    return fmt::format("{}", fmt::join(result, ", "));
  }

  /// A server shows a quotient with fewer digits than it computes with. No type does both, so
  /// the digits can stay only where they are rounded at once.
  std::string with_hidden_digits(const piece& x, bool is_alone, std::string text) {
    const auto i = x.operands[0];
    const auto& type = task_.types[i];
    const auto is_average = x.what == piece::kind::average;
    const auto hides = type.what == type_kind::decimal
                       && form_.operands[i].may_hide_digits
                       && (is_average || fields_[values_[i]].fraction > type.scale);
    if (!hides || x.is_rounded)
      return text;
    if (!is_alone)
      failure_ = cannot_merge(
        "an expression with an aggregate of quotients",
        "Round the quotients with ROUND()");
    const auto scale = type.scale + (is_average ? task_.session.quotient_digits : 0);
    return fmt::format("ROUND({}, {})", text, scale);
  }

  std::string print_piece(const piece& x, bool is_alone) {
    using enum piece::kind;
    if (x.what == text)
      return x.text;
    if (x.what == distinct_count)
      return fmt::format("COUNT(DISTINCT {})", keys(x.operands));
    const auto first = value(x.operands[0]);
    switch (x.what) {
      case any:
        return with_hidden_digits(
          x, is_alone, fmt::format("({})", task_.session.any(first)));
      case count:
        return fmt::format("CAST(SUM({}) AS SIGNED)", first);
      case sum:
        return with_hidden_digits(x, is_alone, fmt::format("SUM({})", first));
      case average:
        return with_hidden_digits(x, is_alone, print_average(x));
      case distinct_sum:
        if (x.text == "AVG")
          check_average(x.operands[0]);
        return fmt::format("{}(DISTINCT {})", x.text, first);
      default:
        return with_hidden_digits(x, is_alone, fmt::format("{}({})", x.text, first));
    }
  }

  /// A temporary table cuts off what no DECIMAL has room for.
  void check_average(std::size_t i) {
    const auto digits
      = fields_[values_[i]].length + task_.types[i].scale + task_.session.quotient_digits;
    if (
      digits > decimal_digits_max && task_.types[i].what == type_kind::decimal
      && !form_.is_one_group)
      failure_
        = cannot_merge("averages of more than 65 digits", "Cast the argument to DOUBLE");
  }

  std::string print_average(const piece& x) {
    const auto i = x.operands[0];
    check_average(i);
    // A sum of quotients has at least nine decimals within a server.
    const auto is_wide = task_.types[i].what == type_kind::decimal
                         && task_.types[i].scale > 0 && form_.operands[i].may_hide_digits;
    return fmt::format(
      "({}SUM({}){} / SUM({}))", is_wide ? "(" : "", value(i),
      is_wide ? " + 0.000000000)" : "", value(x.operands[1]));
  }

  std::string print_formula(const formula& x) {
    if (x.is_choice) {
      const auto& only = x.pieces[0];
      const auto text = key(only.operands[0]);
      return only.what == piece::kind::any ? task_.session.any(text)
                                           : fmt::format("{}({})", only.text, text);
    }
    auto result = std::string{};
    for (const auto& part : x.pieces) {
      // Two names need a blank between them, but `-- ` begins a comment.
      if (part.what != piece::kind::text && !result.empty() && !result.ends_with('-'))
        result += result.ends_with(' ') || result.ends_with('(') ? "" : " ";
      result += print_piece(part, x.pieces.size() == 1);
    }
    return result;
  }

  /// The rows that are equal in all terms stay in the order of `last`.
  [[nodiscard]] std::string
  ending(std::vector<std::string> terms, std::string_view last) const {
    for (auto i = std::size_t{0}; i < terms.size(); ++i)
      terms[i] += form_.order[i].descends ? " DESC" : "";
    const auto has_ties = task_.limit.has_ties && !terms.empty();
    if (!has_ties && !last.empty())
      terms.emplace_back(last);
    auto result = fmt::format(" ORDER BY {} ", fmt::join(terms, ", "));
    if (task_.select->counts_all && !partial_.is_limited && !has_ties)
      return result + limit_clause(all_rows, false);
    return result + limit_clause(task_.limit.end(), has_ties);
  }

  std::string row_query(std::string_view table) {
    auto terms = std::vector<std::string>{};
    const auto is_distinct = !form_.distinct.empty();
    for (const auto& x : form_.order)
      terms.push_back(
        is_distinct ? print_formula(x.value) : key(x.value.pieces[0].operands[0]));
    if (!is_distinct)
      return fmt::format("SELECT n FROM {}{}", table, ending(std::move(terms), "n"));
    auto operands = std::vector<std::size_t>{};
    for (const auto& x : form_.distinct)
      operands.push_back(x.pieces[0].operands[0]);
    return fmt::format(
      "SELECT MIN(n) FROM {} GROUP BY {}{}", table, keys(operands),
      ending(std::move(terms), "MIN(n)"));
  }

  /// " FROM ... GROUP BY ... HAVING ...". HAVING can name only what is selected or grouped.
  std::string groups_of(std::string_view table) {
    auto result = std::string{};
    if (form_.having)
      result = fmt::format(", ({}) IS TRUE AS passes", print_formula(*form_.having));
    result.append(" FROM ").append(table);
    if (!form_.groups.empty())
      result.append(" GROUP BY ").append(keys(form_.groups));
    result += form_.having ? " HAVING passes" : "";
    return result;
  }

  /// `character_set_results` must not change a key.
  [[nodiscard]] std::string as_output(const formula& x, const std::string& text) const {
    const auto is_text
      = x.is_choice && fields_[keys_[x.pieces[0].operands[0]]].how == field::form::hex;
    return is_text ? fmt::format("CAST({} AS BINARY)", text) : text;
  }

  std::string group_query(std::string_view table) {
    auto result = "SELECT " + task_.session.any("n");
    for (const auto& x : form_.outputs)
      if (x)
        result.append(", ").append(as_output(*x, print_formula(*x)));
    auto terms = std::vector<std::string>{};
    // In the order of the groups, a server needs no second sort, whose table would round.
    const auto is_by_groups
      = form_.follows_groups() && form_.order.size() == form_.groups.size();
    for (const auto& x : form_.order)
      terms.push_back(
        is_by_groups ? key(x.value.pieces[0].operands[0]) : print_formula(x.value));
    result += groups_of(table);
    result += form_.is_one_group ? " LIMIT 1"
                                 : ending(std::move(terms), is_by_groups ? "" : "1");
    return result;
  }

  std::string distinct_query(std::string_view table) {
    auto inner = "SELECT " + task_.session.any("n") + " AS first_row";
    auto outer = std::string{"SELECT MIN(first_row)"};
    auto names = std::vector<std::string>{};
    for (auto i = std::size_t{0}; i < form_.distinct.size(); ++i) {
      names.push_back(fmt::format("d{}", i));
      inner += fmt::format(", {} AS d{}", print_formula(form_.distinct[i]), i);
      if (form_.outputs[i])
        outer.append(", ").append(as_output(*form_.outputs[i], names.back()));
    }
    auto terms = std::vector<std::string>{};
    for (const auto& x : form_.order) {
      inner += fmt::format(", {} AS s{}", print_formula(x.value), terms.size());
      terms.push_back(task_.session.any(fmt::format("s{}", terms.size())));
    }
    inner += groups_of(table);
    return fmt::format(
      "{} FROM ({}) AS merged GROUP BY {}{}", outer, inner, fmt::join(names, ", "),
      ending(std::move(terms), "1"));
  }

  const merge_task& task_;
  const shape& form_;
  const partial_query& partial_;
  std::vector<field> fields_;
  std::map<std::string, std::size_t> field_of_;
  std::vector<std::size_t> keys_; // For each operand, its field.
  std::vector<std::size_t> values_;
  std::optional<sql_error> failure_;
};

/// Whether a server prints equal values of both types in the same way.
bool prints_alike(const value_type& x, const value_type& y) {
  const auto family = [](type_kind what) {
    switch (what) {
      case type_kind::decimal:
        return type_kind::integer;
      case type_kind::timestamp:
        return type_kind::datetime;
      default:
        return what;
    }
  };
  if (family(x.what) != family(y.what) || x.has_zeros)
    return false;
  if (x.what == type_kind::real)
    return x.has_fixed_scale || (x.is_float == y.is_float && !y.has_fixed_scale);
  return x.is_string() || x.scale == y.scale;
}

/// A temporary table of the slots may have added zeros to MIN or MAX, or made bits of it.
bool is_shown_as_key(const merge_task& task, const value_type& x) {
  if (x.is_year || (x.what == type_kind::bit && !task.session.is_mysql))
    return task.form.groups_finer && task.form.is_streamed();
  return x.what == type_kind::integer && !x.has_zeros;
}

/// Replaces the keys in one column of `result` by what the slots have sent for them.
bool restore_choices(
  const field& key, std::size_t item, const std::vector<sql_values>& rows,
  query_result& result, std::size_t column) {
  auto shown = std::unordered_map<std::string, const std::optional<std::string>*>{};
  for (const auto& row : rows)
    if (row[key.column])
      shown.emplace(encode(key.how, *row[key.column]).value_or(""), &row[item]);
  for (auto& row : result.rows) {
    if (!row[column])
      continue;
    const auto found = shown.find(encode(key.how, *row[column]).value_or("?"));
    if (found == shown.end())
      return false;
    row[column] = *found->second;
  }
  return true;
}

/// The sum of DOUBLE(10,2) has two decimals, which no column of the final query could have
/// without rounding the sums of the slots.
void fix_scale(query_result& result, std::size_t column, std::size_t scale) {
  for (auto& row : result.rows)
    if (
      const auto number = row[column] ? parse_number<double>(*row[column]) : std::nullopt)
      row[column] = fmt::format("{:.{}f}", *number, scale);
}

} // namespace

std::variant<sql_error, final_query> make_final_query(
  const merge_task& task, const partial_query& partial,
  const std::vector<sql_values>& rows) {
  return final_writer{task, partial}.run(rows);
}

std::variant<sql_error, std::vector<sql_values>> read_final_result(
  const merge_task& task, const final_query& query, std::vector<sql_values> rows,
  query_result result, const std::vector<column_definition>& columns) {
  const auto& outputs = task.form.outputs;
  auto places
    = std::vector<std::size_t>(outputs.size()); // In the result. 0: it is not there.
  auto width = std::size_t{1};
  for (auto i = std::size_t{0}; i < outputs.size(); ++i) {
    if (!outputs[i])
      continue;
    places[i] = width++;
    if (width > result.columns.size())
      return unexpected_result();
    const auto wanted = type_of(columns[i]);
    if (query.keys[i]) {
      if (
        !is_shown_as_key(task, wanted)
        && !restore_choices(*query.keys[i], i, rows, result, places[i]))
        return unexpected_result();
    } else if (!prints_alike(wanted, type_of(result.columns[places[i]]))) {
      return cannot_compute("this type of result");
    } else if (wanted.what == type_kind::real && wanted.has_fixed_scale) {
      fix_scale(result, places[i], wanted.scale);
    }
  }
  auto answer = std::vector<sql_values>{};
  answer.reserve(result.rows.size());
  for (auto& row : result.rows) {
    const auto number = parse_number<std::size_t>(row[0].value_or("")).value_or(0);
    if (number == 0 || number > rows.size() || rows[number - 1].empty())
      return unexpected_result();
    auto& values = answer.emplace_back(std::exchange(rows[number - 1], {}));
    values.resize(outputs.size());
    for (auto i = std::size_t{0}; i < outputs.size(); ++i)
      if (places[i] != 0)
        values[i] = std::move(row[places[i]]);
  }
  return answer;
}

sql_error unexpected_result() {
  return sql_refusal(
    "troupe cannot merge the results of the slots, because they have other columns or values "
    "than expected",
    "Retry the statement if a table was being changed, and do not use UTF-16 or UTF-32 as "
    "character_set_results");
}

} // namespace troupe::sql::merging
