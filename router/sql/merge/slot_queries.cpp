#include "router/sql/merge/slot_queries.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::sql::merging {

namespace {

/// " FROM ... WHERE ...".
std::string rows_clause(const clauses& select) {
  return fmt::format(
    " FROM {}{}{}", print(select.from), select.where.empty() ? "" : " WHERE ",
    print(select.where));
}

/// ONLY_FULL_GROUP_BY accepts an expression of GROUP BY, but no function of it.
std::string
within_group(const merge_task& task, const operand& x, const std::string& text) {
  const auto is_accepted = !task.form.has_groups || x.has_aggregate || x.is_column;
  return is_accepted ? text : task.session.any(text);
}

std::string plain_text(const merge_task& task, const operand& x) {
  return x.is_grouped || x.item ? x.text : within_group(task, x, x.text);
}

/// Whether a slot can compute the aggregate at no further cost.
bool is_partial(const piece& x) {
  return x.what != piece::kind::distinct_count && x.what != piece::kind::distinct_sum;
}

class partial_writer {
public:
  explicit partial_writer(const merge_task& task) : task_{task}, form_{task.form} {
    for (auto i = std::size_t{0}; i < task.items->size(); ++i) {
      const auto& item = (*task.items)[i];
      // A formula could fail on the aggregates of one slot, as an unsigned difference does.
      const auto& output = form_.outputs[i];
      const auto is_sent
        = !output || (output->pieces.size() == 1 && is_partial(output->pieces[0]));
      if (!item.written.empty())
        list_.push_back(is_sent ? print(item.written) : "NULL");
      to_.has_item.push_back(is_sent);
    }
    to_.width = task.items->size();
  }

  partial_query run(std::uint64_t rows_max) {
    const auto& select = *task_.select;
    for (auto i = std::size_t{0}; i < form_.operands.size(); ++i)
      to_.columns.push_back(add_columns(form_.operands[i], task_.types[i]));
    for (const auto i : task_.rounded_items)
      to_.exact_items[i] = add(fmt::format("({}) + 0e0", print((*task_.items)[i].value)));
    auto rest = form_.regroups ? regrouping() : own_grouping();
    to_.is_limited = task_.limit.end() < rows_max && may_limit();
    // The order also decides about temporary tables, and those change the types of columns.
    if (to_.is_limited || (!form_.regroups && !form_.order.empty()))
      rest += ordering();
    else if (!task_.session.is_mysql && rest.starts_with(" GROUP"))
      rest += " ORDER BY NULL";
    const auto limit = to_.is_limited ? limit_clause(task_.limit.end(), has_ties())
                                      : limit_clause(rows_max, false);
    to_.text = fmt::format(
      "SELECT {}{}{}{}{} {}{}{}", select.options,
      select.is_distinct && !form_.regroups ? "DISTINCT " : "", fmt::join(list_, ", "),
      rows_clause(select), rest, limit, select.locking.empty() ? "" : " ",
      print(select.locking));
    return std::move(to_);
  }

private:
  [[nodiscard]] bool has_ties() const {
    return task_.limit.has_ties && !form_.order.empty();
  }

  std::size_t add(const std::string& text) {
    const auto [found, is_new] = added_.emplace(text, to_.width);
    if (is_new)
      list_.push_back(fmt::format("{} AS troupe_{}", text, ++to_.width));
    return found->second;
  }

  std::size_t add_plain(const operand& x) {
    if (x.item && to_.has_item[*x.item])
      return *x.item;
    return add(form_.regroups ? plain_text(task_, x) : within_group(task_, x, x.text));
  }

  std::size_t add_changed(const operand& x, std::string_view pattern) {
    return add(within_group(task_, x, fmt::format(fmt::runtime(pattern), x.text)));
  }

  std::size_t add_key(const operand& x, const value_type& type) {
    using enum value_type::kind;
    // A temporary table rounds to a fixed scale, and GROUP BY and DISTINCT use one.
    const auto is_rounded = x.is_grouped || (task_.select->is_distinct && x.item);
    if (type.what == real && (type.has_fixed_scale ? !is_rounded : type.is_float))
      return add_changed(x, "({}) + 0e0");
    if (type.what == timestamp)
      return add_changed(x, "IF(({0}) IS NULL, NULL, IFNULL(UNIX_TIMESTAMP({0}), 0))");
    if (type.what == bit || (type.what == listed && x.what != operand::kind::extreme))
      return add_changed(x, "CAST(({}) AS UNSIGNED)");
    if (type.is_string() && type.is_converted) {
      splits_equal_rows_ = true;
      return add_changed(x, "CAST(({}) AS BINARY)");
    }
    return add_plain(x);
  }

  operand_columns add_columns(const operand& x, const value_type& type) {
    using enum value_type::kind;
    auto result = operand_columns{};
    if (x.needs_key)
      result.key = add_key(x, type);
    // MySQL sorts by UTC, but by local time if it has a temporary table.
    const auto may_use_local_time = task_.session.is_mysql && x.needs_key
                                    && x.what != operand::kind::extreme
                                    && (form_.has_groups || !form_.distinct.empty());
    if (type.what == timestamp && (x.needs_value || may_use_local_time))
      result.is_ambiguous = add_changed(
        x, "UNIX_TIMESTAMP({0}) <> UNIX_TIMESTAMP(CAST(({0}) AS DATETIME(6)))");
    if (!x.needs_value)
      return result;
    if (type.what == decimal && x.may_hide_digits && !x.is_grouped) {
      // A temporary table would round each term. One server uses it only for groups of a join.
      const auto is_exact = form_.groups_finer && (form_.is_one_group || !form_.has_join);
      result.value = is_exact && !x.with_all_digits.empty()
                       ? add(x.with_all_digits)
                       : add_changed(x, fmt::format("({{}}) + {}", wide_zero));
    } else if (type.what == timestamp) {
      result.value = add_plain(x);
    } else {
      result.value = add_key(x, type);
    }
    return result;
  }

  std::string regrouping() {
    auto positions = std::vector<std::size_t>{};
    for (const auto& x : form_.operands)
      if (x.is_grouped)
        positions.push_back(add_plain(x) + 1);
    // ONLY_FULL_GROUP_BY wants each item in GROUP BY that repeats one of the groups.
    const auto& items = *task_.items;
    for (const auto& x : form_.operands) {
      if (!task_.session.checks_groups || !x.is_grouped || !x.item || x.is_column)
        continue;
      const auto text = print(items[*x.item].value);
      for (auto i = std::size_t{0}; i < items.size(); ++i)
        if (i != *x.item && to_.has_item[i] && print(items[i].value) == text)
          positions.push_back(i + 1);
    }
    if (!positions.empty())
      return fmt::format(" GROUP BY {}", fmt::join(positions, ", "));
    return form_.skips_empty_slots ? " HAVING COUNT(*) > 0" : "";
  }

  [[nodiscard]] std::string own_grouping() const {
    const auto& select = *task_.select;
    auto result = std::string{};
    if (!select.grouping.empty())
      result = " GROUP BY " + print(select.grouping);
    if (!select.having.empty())
      result += " HAVING " + print(select.having);
    return result;
  }

  /// Whether the order is one of groups in which no two are equal. Then each of the first
  /// groups is among the first ones of each slot.
  [[nodiscard]] bool sorts_by_groups() const {
    auto sorted = std::set<std::size_t>{};
    for (const auto& x : form_.order) {
      if (!x.value.is_choice)
        return false;
      const auto i = x.value.pieces[0].operands[0];
      const auto& type = task_.types[i];
      // `max_sort_length` makes different texts equal.
      if (
        !form_.operands[i].is_grouped || type.what == value_type::kind::text
        || type.what == value_type::kind::real)
        return false;
      sorted.insert(i);
    }
    const auto grouped = std::ranges::count_if(form_.operands, &operand::is_grouped);
    return !sorted.empty() && sorted.size() == form_.groups.size()
           && std::cmp_equal(grouped, sorted.size());
  }

  [[nodiscard]] bool may_limit() const {
    if (task_.select->counts_all && !can_count_apart(task_))
      return false;
    if (form_.regroups)
      return !form_.having && form_.distinct.empty() && sorts_by_groups();
    // Further columns can make equal rows different, and those would fill the limit.
    const auto is_further = [](const operand& x) { return x.needs_key && !x.item; };
    return form_.distinct.empty()
           || (!splits_equal_rows_ && std::ranges::none_of(form_.operands, is_further));
  }

  std::string ordering() {
    auto result = std::string{};
    for (const auto& x : form_.order) {
      const auto column = add_plain(form_.operands[x.value.pieces[0].operands[0]]);
      result += fmt::format(
        "{} {}{}", result.empty() ? " ORDER BY" : ",", column + 1,
        x.descends ? " DESC" : "");
    }
    return result;
  }

  const merge_task& task_;
  const shape& form_;
  std::vector<std::string> list_;

  std::map<std::string, std::size_t> added_;
  bool splits_equal_rows_ = false;
  partial_query to_;
};

} // namespace

std::string dialect::any(const std::string& text) const {
  if (!checks_groups)
    return text;
  return fmt::format("{}({})", is_mysql ? "ANY_VALUE" : "MIN", text);
}

std::string types_query(const merge_task& task) {
  auto inner = std::vector<std::string>{};
  auto collations = std::string{};
  auto positions = std::vector<std::size_t>{};
  for (const auto& x : task.form.operands) {
    const auto position = inner.size() + 1;
    inner.push_back(fmt::format("{} AS troupe_{}", plain_text(task, x), position));
    collations += fmt::format("COLLATION(operands.troupe_{}), ", position);
    if (x.is_grouped)
      positions.push_back(position);
  }
  // A variable would need the master, which a read-only transaction at a slave cannot use.
  // After a login, the setting has the name of a collation.
  const auto& setting = task.session.results;
  const auto results = setting.substr(
    0, setting.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789"));
  const auto is_known = !results.empty() && results.front() >= 'a';
  return fmt::format(
    "SELECT operands.*, {}{} FROM (SELECT 1) AS one_row LEFT JOIN "
    "(SELECT {}{}{}{} LIMIT 0) AS operands ON TRUE LIMIT 1",
    collations, is_known ? "'" + results + "'" : "@@character_set_results",
    fmt::join(inner, ", "), rows_clause(*task.select),
    positions.empty() ? "" : " GROUP BY ", fmt::join(positions, ", "));
}

partial_query make_partial_query(const merge_task& task, std::uint64_t rows_max) {
  return partial_writer{task}.run(rows_max);
}

bool can_count_apart(const merge_task& task) {
  return !task.form.has_groups && !task.select->is_distinct
         && task.select->having.empty();
}

std::string count_query(const clauses& select) {
  return fmt::format("SELECT {}COUNT(*){} LIMIT 1", select.options, rows_clause(select));
}

std::string limit_clause(std::uint64_t count, bool has_ties) {
  return has_ties ? fmt::format("FETCH FIRST {} ROWS WITH TIES", count)
                  : fmt::format("LIMIT {}", count);
}

} // namespace troupe::sql::merging
