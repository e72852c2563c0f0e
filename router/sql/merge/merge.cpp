#include "router/sql/merge/merge.hpp"

#include "actors/base/text.hpp"
#include "router/sql/merge/clauses.hpp"
#include "router/sql/merge/final_query.hpp"
#include "router/sql/merge/shape.hpp"
#include "router/sql/merge/slot_queries.hpp"
#include "router/sql/merge/type_checks.hpp"
#include "router/sql/protocol/failures.hpp"

#include <algorithm>
#include <deque>
#include <iterator>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace merging {

namespace {

// Below the default `max_allowed_packet` of MariaDB.
constexpr std::size_t final_query_bytes_max = (std::size_t{16} << 20) - 4096;

// Of an answer that has definitions of columns, and at most one short row.
constexpr std::size_t definitions_bytes_max = std::size_t{4} << 20;

// A packet with one NULL.
constexpr std::size_t least_row_bytes = sql_header_bytes + 1;

constexpr auto end_of_star = std::string_view{"troupe_end_of_star"};

dialect dialect_of(const merge_query& x) {
  const auto names = x.settings.names();
  const auto mode = x.settings.get("sql_mode");
  const auto is_known = std::ranges::find(names, "sql_mode") != names.end();
  return {
    .is_mysql = x.syntax.is_mysql,
    .checks_groups = !is_known || has_substring(mode, "ONLY_FULL_GROUP_BY"),
    .checks_zero_dates = !is_known || has_substring(mode, "NO_ZERO_"),
    .quotient_digits
    = parse_number<std::uint64_t>(x.settings.get("div_precision_increment")).value_or(4),
    .sort_bytes
    = parse_number<std::uint64_t>(x.settings.get("max_sort_length")).value_or(1024),
    .results = std::string{x.settings.get("character_set_results")},
  };
}

std::string in_backticks(std::string_view name, syntax::pairs charset) {
  auto result = std::string{"`"};
  while (!name.empty()) {
    const auto character = name.substr(0, first_character_bytes(name, charset));
    result.append(character).append(character == "`" ? "`" : "");
    name.remove_prefix(character.size());
  }
  return result + '`';
}

/// The rounds, in their order. A merge leaves out those that it does not need.
enum class step : std::uint8_t {
  fault,   ///< The statement as it is, for the server's error.
  columns, ///< The statement with LIMIT 0.
  names,   ///< The columns of stars and derived tables.
  types,
  partial,
  count, ///< For SQL_CALC_FOUND_ROWS.
  merged,
  no_rows, ///< Aggregates of nothing, which any slot can compute.
  outer,
  done,
};

class slot_merge final : public merge {
public:
  slot_merge(const merge_query& x, std::unique_ptr<clauses> select)
      : schema_{x.schema}, syntax_{x.syntax}, bytes_max_{x.bytes_max},
        needs_all_bits_{x.needs_all_bits}, outer_{x.outer}, select_{std::move(select)},
        items_{select_->items} {
    task_ = {select_.get(), &items_, dialect_of(x), select_->limit};
    if (!task_.limit.is_written && !outer_)
      task_.limit.count = parse_number<std::uint64_t>(x.settings.get("sql_select_limit"))
                            .value_or(all_rows);
    for (const auto& from : select_->sources) {
      known_.names.insert(from.columns.begin(), from.columns.end());
      known_.is_complete &= !from.columns.empty();
    }
  }

  std::optional<sql_error> start() {
    if (outer_ && (select_->counts_all || needs_all_bits_))
      return cannot_merge("this subquery");
    if (outer_ && !outer_->counts) {
      // Servers differ in whether they obey such a limit.
      if (task_.limit.offset > 0 || task_.limit.count == 0)
        return cannot_merge("EXISTS with OFFSET or LIMIT 0");
      task_.limit.count = 1;
    }
    if (auto failure = divide())
      return failure;
    if (task_.limit.has_ties && select_->counts_all && !can_count_apart(task_))
      return cannot_merge("SQL_CALC_FOUND_ROWS of groups WITH TIES", "Count them apart");
    if (task_.limit.is_faulty)
      step_ = step::fault;
    else if (!needs_columns() && !needs_all_bits_)
      ask_for_rows();
    return std::nullopt;
  }

  [[nodiscard]] bool only_appends() const {
    return !needs_columns() && !task_.limit.is_written && task_.limit.count == all_rows
           && !select_->counts_all && !outer_;
  }

  [[nodiscard]] std::optional<merge_round> next() override {
    // Only `take` can fail, so it would have to know which result of the slots is the last one.
    // A refusal that their rows cause waits for the next round instead.
    if (is_gathering_) {
      is_gathering_ = false;
      end_gathering();
    }
    switch (step_) {
      case step::fault:
        return in_one_slot(failure_ ? "SELECT 1 LIMIT 0" : select_->text);
      case step::columns:
        return in_one_slot(select_->with_limit(0));
      case step::names:
        return in_one_slot(names_query());
      case step::types:
        return in_one_slot(types_query(task_));
      case step::partial:
        return in_all_slots(partial_.text, bytes_max_);
      case step::count:
        return in_all_slots(count_query(*select_), definitions_bytes_max);
      case step::merged:
        return in_one_slot(std::exchange(final_.text, {}), 2 * bytes_max_);
      case step::no_rows:
        return in_one_slot(select_->with_limit(1), bytes_max_);
      case step::outer:
        return in_one_slot(outer_->before + stand_in() + outer_->behind);
      case step::done:
        break;
    }
    return std::nullopt;
  }

  [[nodiscard]] std::optional<sql_error> take(query_result x) override {
    const auto fits
      = [&x](const sql_values& row) { return row.size() == x.columns.size(); };
    if (step_ == step::fault)
      return failure_ ? *failure_ : cannot_merge("this LIMIT", "Write it with numbers");
    if (x.columns.empty() || !std::ranges::all_of(x.rows, fits))
      return unexpected_result();
    answer_.status = x.status;
    switch (step_) {
      case step::columns:
        return take_columns(std::move(x));
      case step::names:
        return take_names(x);
      case step::types:
        return take_types(x);
      case step::partial:
        return take_rows(std::move(x));
      case step::count:
        return take_count(x);
      case step::merged:
        return take_merged(std::move(x));
      case step::outer:
        return take_outer(std::move(x));
      default:
        answer_.warnings = x.warnings;
        finish(std::move(x.rows));
        return std::nullopt;
    }
  }

  [[nodiscard]] query_result answer() override { return std::move(answer_); }
  [[nodiscard]] std::uint64_t found_rows() const override { return found_rows_; }

  [[nodiscard]] std::vector<std::string> outline() const override {
    // Texts, dates and the like need further columns, which depend on their types.
    auto task = task_;
    task.types.assign(task.form.operands.size(), {});
    const auto partial = make_partial_query(task, rows_max());
    auto result = std::vector{"each slot: " + partial.text};
    if (select_->counts_all && partial.is_limited)
      result.push_back("each slot: " + count_query(*select_));
    if (task.form.compares())
      result.push_back("one server: " + final_outline(task, partial));
    if (task.limit.offset > 0)
      result.push_back(fmt::format("troupe: skips {} rows", task.limit.offset));
    if (outer_)
      result.push_back(fmt::format(
        "troupe: counts the rows for {}...{}", outer_->before, outer_->behind));
    else if (!task.form.compares() && task.limit.count != all_rows)
      result.push_back(fmt::format("troupe: sends {} rows", task.limit.count));
    return result;
  }

private:
  static std::string final_outline(const merge_task& task, const partial_query& partial) {
    auto query = make_final_query(task, partial, {});
    if (const auto* failure = std::get_if<sql_error>(&query))
      return failure->text;
    auto& text = std::get<final_query>(query).text;
    constexpr auto last = std::string_view{" AS slots"};
    const auto begin = text.find("JSON_TABLE(_utf8mb4'[]'");
    const auto end = text.find(last, begin) + last.size();
    return text.replace(begin, end - begin, "(the rows of the slots)");
  }

  [[nodiscard]] bool needs_columns() const {
    return task_.form.compares() || task_.form.has_guessed;
  }

  /// More rows than these exceed the limit of bytes.
  [[nodiscard]] std::uint64_t rows_max() const {
    return bytes_max_ / least_row_bytes + 1;
  }

  [[nodiscard]] merge_round in_one_slot(std::string text, std::size_t bytes = 0) const {
    return {
      merge_round::where::one_slot, slot_text{std::move(text), schema_, syntax_},
      bytes + definitions_bytes_max};
  }

  merge_round in_all_slots(const std::string& text, std::size_t bytes) {
    is_gathering_ = true;
    return {merge_round::where::slots, slot_text{text, schema_, syntax_}, bytes};
  }

  std::optional<sql_error> divide() {
    auto made = make_shape(*select_, items_, known_);
    if (auto* failure = std::get_if<sql_error>(&made))
      return std::move(*failure);
    task_.form = std::get<shape>(std::move(made));
    // In the order of a constant, all rows tie.
    if (task_.limit.has_ties && task_.limit.count > 0 && task_.form.order.empty())
      task_.limit.count = all_rows;
    return std::nullopt;
  }

  [[nodiscard]] std::size_t stars() const {
    return static_cast<std::size_t>(
      std::ranges::count_if(select_->items, &select_item::is_star));
  }

  /// The columns of all tables if they are not known, and those of each star.
  [[nodiscard]] std::string names_query() const {
    auto list = std::string{known_.is_complete ? "" : "*, "};
    list += fmt::format("1 AS {}", end_of_star);
    for (const auto& x : select_->items)
      if (x.is_star && x.value.size() > 1)
        list += fmt::format(", {}, 1 AS {}", print(x.value), end_of_star);
    return fmt::format("SELECT {} FROM {} LIMIT 0", list, print(select_->from));
  }

  std::optional<sql_error> take_columns(query_result x) {
    answer_.columns = std::move(x.columns);
    if (task_.limit.count == 0 && !select_->counts_all) {
      finish({});
      return std::nullopt;
    }
    if (stars() > 1 || task_.form.has_guessed) {
      step_ = step::names;
      return std::nullopt;
    }
    return replace_stars({});
  }

  std::optional<sql_error> take_names(const query_result& x) {
    auto widths = std::vector<std::size_t>{0};
    for (const auto& column : x.columns) {
      if (column.name == end_of_star) {
        widths.push_back(0);
        continue;
      }
      ++widths.back();
      known_.names.insert(lower_case(column.name));
    }
    known_.is_complete = true;
    if (widths.size() < 2)
      return unexpected_result();
    return replace_stars({widths.begin() + 1, widths.end() - 1});
  }

  /// @param widths those of the last stars. The first star may have the remaining columns.
  std::optional<sql_error> replace_stars(std::vector<std::size_t> widths) {
    const auto& columns = answer_.columns;
    auto others = select_->items.size() - stars();
    for (const auto width : widths)
      others += width;
    if (widths.size() < stars() && others < columns.size()) {
      widths.insert(widths.begin(), columns.size() - others);
      others = columns.size();
    }
    if (widths.size() != stars() || others != columns.size())
      return unexpected_result();
    items_.clear();
    auto width = widths.begin();
    for (const auto& x : select_->items) {
      if (!x.is_star) {
        items_.push_back(x);
        continue;
      }
      for (auto i = std::size_t{0}; i < *width; ++i)
        if (!add_column_item(columns[items_.size()], i == 0 ? x.written : tokens{}))
          return unexpected_result();
      ++width;
    }
    if (auto failure = divide())
      return failure;
    return find_types();
  }

  bool add_column_item(const column_definition& x, tokens written) {
    auto& text = column_texts_.emplace_back();
    if (!x.table.empty())
      text = in_backticks(x.table, syntax_.charset) + '.';
    text += in_backticks(x.name, syntax_.charset);
    const auto& words = column_words_.emplace_back(text, syntax_, false);
    if (!words.is_sound())
      return false;
    auto& value = column_tokens_.emplace_back(tokens_of(words));
    mark_roles(value);
    items_.push_back({written, value, lower_case(x.name)});
    return is_column(value);
  }

  std::optional<sql_error> find_types() {
    for (const auto& x : task_.form.operands) {
      const auto is_number
        = x.what == operand::kind::count || !(x.needs_key || x.needs_value);
      task_.types.push_back(
        x.item && !is_number ? type_of(answer_.columns[*x.item]) : value_type{});
      if (!is_number && (!x.item || task_.types.back().is_string()))
        step_ = step::types;
    }
    return step_ == step::types ? std::nullopt : use_types();
  }

  std::optional<sql_error> take_types(const query_result& x) {
    const auto count = task_.types.size();
    if (x.rows.size() != 1 || x.columns.size() != 2 * count + 1)
      return unexpected_result();
    const auto results = x.rows[0].back().value_or("binary");
    for (auto i = std::size_t{0}; i < count; ++i) {
      auto& type = task_.types[i] = type_of(x.columns[i]);
      type.collation = x.rows[0][count + i].value_or("");
      constexpr auto allowed = std::string_view{"abcdefghijklmnopqrstuvwxyz0123456789_"};
      if (
        type.collation.empty()
        || type.collation.find_first_not_of(allowed) != allowed.npos)
        return unexpected_result();
      const auto own = charset_of(type.collation);
      const auto is_subset = results == "utf8mb4" && (own == "utf8mb3" || own == "utf8");
      type.is_converted
        = own != results && own != "binary" && results != "binary" && !is_subset;
    }
    return use_types();
  }

  std::optional<sql_error> use_types() {
    if (auto failure = check_types(task_, answer_.columns))
      return failure;
    if (needs_all_bits_) {
      auto items = find_rounded_items(task_, answer_.columns);
      if (auto* failure = std::get_if<sql_error>(&items))
        return std::move(*failure);
      task_.rounded_items = std::get<1>(std::move(items));
    }
    ask_for_rows();
    return std::nullopt;
  }

  void ask_for_rows() {
    step_ = step::partial;
    if (!answer_.columns.empty()) {
      partial_ = make_partial_query(task_, rows_max());
      return;
    }
    // Nothing is compared. The slots execute the statement itself, and define the columns.
    partial_.is_limited = task_.limit.end() < rows_max()
                          && (!select_->counts_all || can_count_apart(task_));
    partial_.text
      = select_->with_limit(partial_.is_limited ? task_.limit.end() : rows_max());
  }

  std::optional<sql_error> take_rows(query_result x) {
    if (answer_.columns.empty()) {
      partial_.width = x.columns.size();
      answer_.columns = std::move(x.columns);
    } else if (x.columns.size() != partial_.width) {
      return unexpected_result();
    }
    if (x.rows.size() >= rows_max())
      return merge_too_large(bytes_max_);
    answer_.warnings = std::max(answer_.warnings, x.warnings);
    if (auto failure = take_definitions(x))
      return failure;
    for (auto& row : x.rows)
      for (const auto& [item, column] : partial_.exact_items)
        row[item] = row[column];
    if (!x.rows.empty())
      parts_.push_back(std::move(x.rows));
    return std::nullopt;
  }

  /// A temporary table changes the definitions of columns, and LIMIT 0 does not use any. So
  /// those of the slot with the most rows are closest to what one server would send.
  std::optional<sql_error> take_definitions(const query_result& x) {
    const auto is_largest = x.rows.size() >= most_rows_;
    if (task_.form.is_streamed())
      return std::nullopt;
    for (auto i = std::size_t{0}; i < partial_.has_item.size(); ++i) {
      if (!partial_.has_item[i])
        continue;
      const auto is_bit = [](const auto& column) {
        return type_of(column).what == value_type::kind::bit;
      };
      if (
        most_rows_ > 0 && !x.rows.empty()
        && is_bit(answer_.columns[i]) != is_bit(x.columns[i]))
        return cannot_merge(
          "a BIT that only some slots send as a number", "Cast it to UNSIGNED");
      if (is_largest) {
        auto name = std::move(answer_.columns[i].name); // It may have comments.
        answer_.columns[i] = x.columns[i];
        answer_.columns[i].name = std::move(name);
      }
    }
    most_rows_ = std::max(most_rows_, x.rows.size());
    return std::nullopt;
  }

  std::optional<sql_error> take_count(const query_result& x) {
    const auto count = x.rows.size() == 1
                         ? parse_number<std::uint64_t>(x.rows[0][0].value_or(""))
                         : std::nullopt;
    if (!count)
      return unexpected_result();
    counted_ = counted_.value_or(0) + *count;
    return std::nullopt;
  }

  void end_gathering() {
    if (step_ == step::partial && select_->counts_all && partial_.is_limited) {
      step_ = step::count;
      return;
    }
    // The results come in any order, but the pages of one query must fit together.
    std::ranges::sort(parts_, [](const auto& x, const auto& y) { return x[0] < y[0]; });
    for (auto& part : parts_)
      std::ranges::move(part, std::back_inserter(rows_));
    parts_.clear();
    const auto& form = task_.form;
    if (rows_.empty() && form.is_one_group)
      step_ = step::no_rows;
    else if (!form.compares() || rows_.size() <= (form.regroups ? 0U : 1U))
      finish(std::move(rows_));
    else
      ask_for_merge();
  }

  void ask_for_merge() {
    auto made = make_final_query(task_, partial_, rows_);
    if (auto* failure = std::get_if<sql_error>(&made))
      failure_ = std::move(*failure);
    else if (std::get<final_query>(made).text.size() > final_query_bytes_max)
      failure_ = cannot_merge(
        "keys that take more than 16 MiB in a query",
        "Select fewer rows, or add a LIMIT");
    else
      final_ = std::get<final_query>(std::move(made));
    step_ = failure_ ? step::fault : step::merged;
  }

  std::optional<sql_error> take_merged(query_result x) {
    answer_.warnings = std::max(answer_.warnings, x.warnings);
    auto rows
      = read_final_result(task_, final_, std::move(rows_), std::move(x), answer_.columns);
    if (auto* failure = std::get_if<sql_error>(&rows))
      return std::move(*failure);
    // The server has added the ties.
    if (task_.limit.has_ties && task_.limit.count > 0)
      task_.limit.count = all_rows;
    finish(std::get<std::vector<sql_values>>(std::move(rows)));
    return std::nullopt;
  }

  /// Replaces the merged query in the outer one, whose columns and errors a server has to give.
  [[nodiscard]] std::string stand_in() const {
    return outer_->counts
             ? select_->with_limit(0)
             : fmt::format("SELECT 1 FROM DUAL WHERE {}", answer_.rows.size());
  }

  std::optional<sql_error> take_outer(query_result x) {
    if (outer_->counts && !x.rows.empty()) {
      if (x.rows[0] != sql_values{"0"})
        return unexpected_result();
      x.rows[0][0] = std::to_string(answer_.rows.size());
    }
    step_ = step::done;
    found_rows_ = x.rows.size();
    answer_ = std::move(x);
    return std::nullopt;
  }

  void finish(std::vector<sql_values> rows) {
    step_ = outer_ ? step::outer : step::done;
    const auto all = std::uint64_t{rows.size()};
    const auto end = std::min(all, task_.limit.end());
    const auto looked_at
      = task_.limit.count == 0 ? 0 : end; // Not even at those of OFFSET.
    found_rows_ = select_->counts_all ? counted_.value_or(all) : looked_at;
    rows.resize(end);
    rows.erase(
      rows.begin(),
      rows.begin() + static_cast<std::ptrdiff_t>(std::min(end, task_.limit.offset)));
    for (auto& row : rows)
      row.resize(answer_.columns.size());
    answer_.rows = std::move(rows);
  }

  std::string schema_;
  sql::syntax syntax_;
  std::size_t bytes_max_;
  bool needs_all_bits_;
  std::optional<outer_query> outer_;
  std::unique_ptr<clauses> select_;
  known_columns known_;
  std::vector<select_item> items_;
  std::deque<std::string> column_texts_; // Of the items that replace stars.
  std::deque<planning::token_list> column_words_;
  std::deque<std::vector<token>> column_tokens_;
  merge_task task_;

  step step_ = step::columns;
  bool is_gathering_ = false; // The round is one of all slots.
  std::optional<sql_error> failure_;
  partial_query partial_;
  std::vector<std::vector<sql_values>> parts_;
  std::size_t most_rows_ = 0; // Of one slot.
  std::vector<sql_values> rows_;
  std::optional<std::uint64_t> counted_;
  final_query final_;
  query_result answer_;
  std::uint64_t found_rows_ = 0;
};

} // namespace

} // namespace merging

std::variant<sql_error, std::unique_ptr<merge>> make_merge(const merge_query& x) {
  auto select = merging::read_clauses(x);
  if (auto* failure = std::get_if<sql_error>(&select))
    return std::move(*failure);
  auto result = std::make_unique<merging::slot_merge>(x, std::get<1>(std::move(select)));
  if (auto failure = result->start())
    return std::move(*failure);
  return std::unique_ptr<merge>{result->only_appends() ? nullptr : std::move(result)};
}

sql_error merge_too_large(std::size_t bytes_max) {
  return sql_refusal(
    fmt::format("The slots have more than {} bytes of rows to merge", bytes_max),
    "Select fewer rows or columns, add a LIMIT, give the key one value in WHERE, or raise "
    "sql.merge_max");
}

} // namespace troupe::sql
