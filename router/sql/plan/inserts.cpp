// INSERT and REPLACE into split and global tables.
#include "actors/base/text.hpp"
#include "router/sql/plan/keys.hpp"
#include "router/sql/plan/rows.hpp"

#include <algorithm>
#include <cstdlib>
#include <unordered_map>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql::planning {

namespace {

void mark_assigned_id(plan& x) {
  x.assigns_insert_id = true;
  x.only_schema = x.pieces.front().schema;
}

class insert_planner {
public:
  explicit insert_planner(const planning::routing& routing)
      : x_{routing}, words_{routing.in.words},
        insertion_{routing.query.insertion}, table_{routing.query.sources.front().table},
        key_{table_.is_split() ? table_.layout->column(table_.layout->key) : nullptr},
        id_{table_.layout->id_column()} {}

  sql::plan plan() {
    auto result = read_columns();
    if (!result)
      result = check_table();
    if (!result)
      result = insertion_.select.empty() ? read_rows() : read_select();
    if (!result)
      result = check_duplicates();
    if (!result)
      result = fill_ids();
    if (!result)
      result = table_.is_global() ? x_.in_copies() : divide();
    if (
      renumbers_ && rows_.size() == 1 && result->what == sql::plan::kind::one
      && x_.query.blocks.front().list.empty())
      mark_assigned_id(*result);
    if (result->what != sql::plan::kind::refused && !is_doomed_) {
      result->id_count = id_count_;
      result->highest_id = highest_id_;
      for (const auto& x : rows_)
        if (!x.given_id.empty())
          result->given_ids[std::strtoull(x.given_id.c_str(), nullptr, 10)]
            = x.slot.value_or(slots_max);
    }
    return std::move(*result);
  }

private:
  /// None: go on.
  using verdict = std::optional<sql::plan>;

  struct row {
    range id{}; ///< Empty, behind the last value, if the column is left out.
    std::optional<std::uint32_t> slot{};
    std::string given_id{};
    bool needs_id = false;
  };

  [[nodiscard]] sql::plan refused(std::string_view what, std::string_view remedy) const {
    return refused_plan(fmt::format("{} {}", described(table_), what), remedy);
  }

  [[nodiscard]] range values_of(range x) const {
    return words_.inside(words_.is(x.first, "row") ? x.first + 1 : x.first);
  }

  [[nodiscard]] bool has_list() const { return insertion_.columns.size() > 2; }

  [[nodiscard]] std::size_t place_of(const table_column* x) const {
    const auto found = std::ranges::find(columns_, x);
    return x && found != columns_.end()
             ? static_cast<std::size_t>(found - columns_.begin())
             : no_index;
  }

  [[nodiscard]] const table_column* column_of(range name) const {
    return table_.layout->column(words_.name(name.end - 1));
  }

  [[nodiscard]] verdict check_name(range words) const {
    return column_of(words) ? std::nullopt : x_.check_unknown_target(words);
  }

  verdict read_columns() {
    const auto& layout = *table_.layout;
    if (has_list() || !insertion_.set.empty()) {
      for (const auto each : words_.split(
             has_list() ? words_.inside(insertion_.columns.first) : insertion_.set)) {
        if (auto refusal = check_name(x_.target_of(each)))
          return refusal;
        columns_.push_back(column_of(x_.target_of(each)));
      }
    } else if (insertion_.rows.empty() || !values_of(insertion_.rows.front()).empty()) {
      for (const auto& each : layout.columns)
        if (!each.is_invisible)
          columns_.push_back(&each);
    }
    key_at_ = place_of(key_);
    id_at_ = place_of(id_);
    return std::nullopt;
  }

  [[nodiscard]] verdict check_table() const {
    if (table_.is_split() && (!key_ || key_->what == table_column::kind::other))
      return refused(
        fmt::format(
          "has no column {} that can be its key", quoted_name(table_.layout->key)),
        "Add that column with ALTER TABLE, or name another one with 'sql table --key'");
    if (id_ && id_->what != table_column::kind::integer)
      return refused(
        "has an AUTO_INCREMENT column that is no integer", "Change its type");
    if (key_ && key_ != id_ && key_at_ == no_index)
      return refused_key();
    for (const auto& each : table_.layout->columns)
      if (table_.is_global() && each.has_varying_default && place_of(&each) == no_index)
        return refused_variation(
          fmt::format("the default of {}", quoted_name(each.name)));
    if (id_ && id_at_ == no_index && insertion_.has_column_aliases)
      return refused(
        "cannot get ids in rows whose columns have aliases",
        "Give an alias only to the row");
    return std::nullopt;
  }

  [[nodiscard]] sql::plan refused_key() const {
    return refused(
      fmt::format(
        "needs a value for its key {} that is certain to be stored as it is written",
        quoted_name(key_->name)),
      "Pass a literal or a parameter of the column's type that fits into it, and not NULL");
  }

  [[nodiscard]] sql::plan refused_id() const {
    return refused(
      fmt::format("cannot take this value for its id {}", quoted_name(id_->name)),
      "Pass NULL, or an integer of the column's range as a literal or a parameter");
  }

  /// With the names, a value cannot reach another column while the table is altered.
  verdict write_columns(bool adds_id) {
    const auto is_written = has_list() || !insertion_.set.empty();
    auto names = std::string{};
    for (std::size_t i = 0; i < columns_.size() && !is_written; ++i)
      names.append(",").append(quoted_name(columns_[i]->name));
    if (adds_id && insertion_.set.empty())
      names.append(",").append(quoted_name(id_->name));
    const auto charset = x_.in.context.settings.get("character_set_client");
    if (
      !is_utf8(charset) && charset != "binary"
      && !(is_ascii(names) && (!adds_id || is_ascii(id_->name))))
      return refused(
        "has names of columns that troupe cannot write in the client's character set",
        "List the columns, or use utf8mb4");
    if (has_list())
      x_.edits.append(insertion_.columns.end - 2, std::move(names));
    else if (!names.empty() && insertion_.columns.empty())
      x_.edits.append(insertion_.head_end - 1, fmt::format(" ({})", names.substr(1)));
    else if (!names.empty())
      x_.edits.append(insertion_.columns.first, names.substr(1));
    return std::nullopt;
  }

  /// For a statement that a server is certain to refuse with its own error.
  sql::plan doomed() {
    is_doomed_ = true;
    if (auto refusal = write_columns(false))
      return std::move(*refusal);
    return x_.in_slots(sql::plan::kind::one, {});
  }

  [[nodiscard]] bool is_strict() const {
    return x_.in.has_mode("STRICT_") && !insertion_.ignores;
  }

  verdict read_rows() {
    if (!insertion_.set.empty()) {
      auto values = words_.split(insertion_.set);
      for (auto& each : values)
        each = x_.value_of(each);
      const auto is_empty = [](range each) { return each.empty(); };
      return has_list() || std::ranges::any_of(values, is_empty)
               ? verdict{doomed()}
               : read_row(values, insertion_.set.end);
    }
    rows_.reserve(insertion_.rows.size());
    for (const auto each : insertion_.rows) {
      const auto values = words_.split(values_of(each));
      if (values.size() != columns_.size())
        return doomed();
      if (auto result = read_row(values, each.end - 1))
        return result;
    }
    return std::nullopt;
  }

  [[nodiscard]] bool is_default(range value) const {
    return value.size() == 1 && words_.is(value.first, {"default", "ignore"});
  }

  /// A single server would compute these values before it generates the id.
  [[nodiscard]] bool reads_id(range values) const {
    for (auto i = values.first; i < values.end;
         i = words_[i].opens_query ? words_.after(i) : i + 1)
      if (
        words_.is_word(i)
        && (is_same_sql_column(words_.name(i), id_->name) || is_same_sql_column(words_.name(i), "_rowid")))
        return true;
    return false;
  }

  verdict read_row(const std::vector<range>& values, std::size_t end) {
    rows_.push_back({.id = id_at_ == no_index ? range{end, end} : values[id_at_]});
    auto& added = rows_.back();
    for (std::size_t i = 0; i < values.size() && table_.is_global(); ++i)
      if (columns_[i] && columns_[i]->has_varying_default && is_default(values[i]))
        return refused_variation(
          fmt::format("the default of {}", quoted_name(columns_[i]->name)));
    if (auto result = id_ ? read_id(added) : std::nullopt)
      return result;
    if (added.needs_id && reads_id({added.id.end, end}))
      return refused(
        "cannot use the id that it generates in another value of the row",
        "Set that value with an UPDATE");
    return key_ && key_ != id_ ? read_key(added, values[key_at_]) : std::nullopt;
  }

  verdict read_key(row& to, range value) {
    const auto key = stored_key(x_.in, value, *key_);
    if (key.what == planning::key::kind::value)
      to.slot = slot_of_key(key.value, x_.slots);
    else if (
      key.what == planning::key::kind::unfit && is_strict() && insertion_.select.empty())
      return doomed();
    else if (key.what != planning::key::kind::parameter)
      return refused_key();
    return std::nullopt;
  }

  verdict read_id(row& to) {
    // DEFAULT stands for 0, also if 0 is a value like others.
    auto id = to.id.empty()       ? planning::key{planning::key::kind::null}
              : is_default(to.id) ? planning::key{planning::key::kind::value, "0"}
                                  : stored_key(x_.in, to.id, *id_);
    if (id.what == planning::key::kind::unfit && is_strict() && insertion_.select.empty())
      return doomed();
    if (id.what == planning::key::kind::unfit || id.what == planning::key::kind::unclear)
      return refused_id();
    to.needs_id = id.what == planning::key::kind::null
                  || (id.value == "0" && !x_.in.has_mode("NO_AUTO_VALUE_ON_ZERO"));
    id_count_ += to.needs_id ? 1 : 0;
    if (to.needs_id || id.what == planning::key::kind::parameter)
      return std::nullopt;
    if (is_default(to.id))
      return refused_id();
    auto digits = std::string_view{id.value};
    const auto number = take_number<std::uint64_t>(digits).value_or(0); // 0 if negative.
    has_positive_ids_ = has_positive_ids_ && number > 0;
    highest_id_ = std::max(highest_id_, number);
    if (key_ == id_)
      to.slot = slot_of_key(id.value, x_.slots);
    to.given_id = std::move(id.value);
    return std::nullopt;
  }

  /// Whether the item is the key of a table that is read, and stays the same when it is stored.
  bool is_copied_key(const std::optional<column_use>& x) {
    if (!x || !x->is_key || x->is_nullable || x->column->what != key_->what)
      return false;
    const auto is_integer = key_->what == table_column::kind::integer;
    return (is_integer && is_strict())
           || (x->column->size <= key_->size && x->column->is_unsigned == key_->is_unsigned);
  }

  /// What `SELECT *` from one table of the map gives to the key.
  std::optional<column_use> key_in_star(std::size_t block) {
    const auto& all = x_.query.blocks[block];
    if (all.sources.size() != 1 || all.has_aggregate || all.has_rollup)
      return std::nullopt;
    const auto* layout = x_.query.sources[all.sources.first].table.layout;
    auto place = std::size_t{0};
    for (std::size_t i = 0; layout && i < layout->columns.size(); ++i)
      if (!layout->columns[i].is_invisible && place++ == key_at_)
        return x_.binding.columns().find({}, layout->columns[i].name, {block});
    return std::nullopt;
  }

  verdict read_select() {
    if (table_.is_global() && may_meet_duplicates())
      return refused_variation("the order of the rows of the SELECT");
    if (!key_ && !id_)
      return std::nullopt;
    auto words = words_.without_brackets(insertion_.select);
    if (words_.is(words.first, "(") && words_.after(words.first) == words.end)
      words = words_.inside(words.first);
    const auto block = x_.query.block_of(words);
    auto items = words_.split(block == no_index ? range{} : x_.query.blocks[block].list);
    const auto has_star
      = std::ranges::any_of(items, [this](range x) { return words_.is(x.end - 1, "*"); });
    if (!items.empty() && !has_star && items.size() != columns_.size())
      return doomed();
    const auto item_at = [&](std::size_t i) {
      return i < items.size() && !has_star ? words_.without_alias(items[i]) : range{};
    };
    rows_.push_back({.id = item_at(id_at_)});
    if (id_ && (read_id(rows_.back()) || rows_.back().needs_id))
      return refused(
        "has an AUTO_INCREMENT column, so troupe has to see the id of each new row",
        "Read the rows, and insert them with VALUES");
    if (!key_ || key_ == id_)
      return std::nullopt;
    const auto is_copied
      = items.size() == 1 && has_star
          ? is_copied_key(key_in_star(block))
          : !item_at(key_at_).empty()
              && is_copied_key(x_.binding.columns().find_item(items[key_at_], block));
    if (is_copied || !read_key(rows_.back(), item_at(key_at_)))
      return std::nullopt;
    return refused(
      fmt::format("gets its key {} from an expression", quoted_name(key_->name)),
      "Use one SELECT that has a literal there, or the key of a table that it reads");
  }

  [[nodiscard]] bool may_meet_duplicates() const {
    return insertion_.replaces || insertion_.ignores || !x_.query.assignments.empty();
  }

  /// Whether it is `x = x`, `x = LAST_INSERT_ID(x)` or, if that may be, `x = VALUES(x)`.
  [[nodiscard]] bool keeps(range assignment, bool may_take_new) const {
    auto value = words_.without_brackets(x_.value_of(assignment));
    const auto is_call = words_.after(value.first + 1) == value.end;
    auto is_new = is_call && words_.is(value.first, {"values", "value"});
    // The function would change a key that is a text or negative.
    const auto tells_id = is_call && words_.is(value.first, "last_insert_id")
                          && column_of(x_.target_of(assignment)) == id_
                          && has_positive_ids_;
    if (is_new || tells_id)
      value = words_.inside(value.first + 1);
    const auto owner = value.size() > 1 ? words_.name(value.end - 3) : table_.name;
    is_new = is_new || owner == insertion_.row_alias;
    return words_.is_column(value) && (is_new ? may_take_new : owner == table_.name)
           && !insertion_.has_column_aliases
           && is_same_sql_column(
             words_.name(value.end - 1), words_.name(x_.target_of(assignment).end - 1));
  }

  verdict check_duplicates() {
    for (const auto each : words_.split(x_.query.assignments)) {
      if (auto refusal = check_name(x_.target_of(each)))
        return refusal;
      const auto* column = column_of(x_.target_of(each));
      if (column && (column == key_ || column == id_) && !keeps(each, true))
        return refused_change(table_, column->name);
      renumbers_ = renumbers_ || (column == id_ && id_count_ == 1 && !keeps(each, false));
    }
    if (!key_ || key_ == id_)
      return std::nullopt;
    auto slots = std::unordered_map<std::string_view, std::optional<std::uint32_t>>{};
    for (const auto& each : rows_) {
      if (each.given_id.empty())
        continue;
      if (insertion_.replaces || insertion_.ignores)
        return refused(
          fmt::format(
            "may have a row with this {} in another slot, which this statement would not see",
            quoted_name(id_->name)),
          "Leave the id out, or use ON DUPLICATE KEY UPDATE");
      if (slots.emplace(each.given_id, each.slot).first->second != each.slot)
        return refused(
          fmt::format("would get the id {} in two slots", each.given_id),
          "Give each row an id of its own");
    }
    return std::nullopt;
  }

  verdict fill_ids() {
    if (auto refusal = write_columns(id_ && id_at_ == no_index))
      return refusal;
    const auto first = x_.in.is_explained ? 1 : x_.in.context.first_id;
    if (id_count_ == 0)
      return std::nullopt;
    if (!first)
      return x_.plan(sql::plan::kind::needs_ids);
    if (*first > highest_value(*id_) || id_count_ - 1 > highest_value(*id_) - *first)
      return refused(
        fmt::format("has used up the range of {}", quoted_name(id_->name)),
        "Give that column a larger type");
    const auto prefix = !insertion_.set.empty()
                          ? fmt::format(",{}=", quoted_name(id_->name))
                        : columns_.empty() ? std::string{}
                                           : std::string{","};
    auto next = *first;
    for (auto& each : rows_) {
      if (!each.needs_id)
        continue;
      auto id = std::to_string(next++);
      if (key_ == id_)
        each.slot = slot_of_key(id, x_.slots);
      if (each.id.empty())
        x_.edits.append(each.id.first - 1, prefix + id);
      else
        x_.edits.replace(each.id, id + (words_.is_word(each.id.end) ? " " : ""));
    }
    return std::nullopt;
  }

  sql::plan divide() {
    const auto read = x_.binding.all_slots();
    auto slots = read;
    for (const auto& each : rows_)
      if (each.slot)
        slots.set(*each.slot);
    if (slots.count() <= 1) {
      for (std::uint32_t i = 0; i < x_.slots && !insertion_.select.empty(); ++i)
        if (slots[i])
          rows_.front().slot = i; // Its key may come from the query.
      return x_.in_slots(sql::plan::kind::one, slots);
    }
    if (read.any())
      return refused(
        "would get rows from a query on other slots",
        "Use the same value for the keys of all tables, or read first and insert with VALUES");
    if (!x_.query.blocks[x_.query.main].list.empty())
      return refused(
        "would get rows in several slots, where RETURNING cannot keep their order",
        "Insert the rows of each key with a statement of their own");
    return in_pieces();
  }

  sql::plan in_pieces() {
    auto by_slot = std::vector<std::vector<range>>(x_.slots);
    for (std::size_t i = 0; i < rows_.size(); ++i)
      by_slot[rows_[i].slot.value_or(0)].push_back(insertion_.rows[i]);
    auto result = x_.plan(sql::plan::kind::write);
    for (std::uint32_t slot = 0; slot < x_.slots; ++slot) {
      if (by_slot[slot].empty())
        continue;
      auto piece = plan_piece{slot_schema(x_.database, slot, x_.slots), {}};
      x_.edits.write_before(piece.text);
      x_.edits.write(piece.text, {0, insertion_.rows.front().first}, piece.schema);
      for (const auto each : by_slot[slot]) {
        piece.text += each == by_slot[slot].front() ? ' ' : ',';
        x_.edits.write(piece.text, each, piece.schema);
      }
      if (const auto rest = range{insertion_.rows.back().end, words_.size()};
          !rest.empty())
        x_.edits.write(piece.text.append(" "), rest, piece.schema);
      result.pieces.push_back(std::move(piece));
    }
    return result;
  }

  const planning::routing& x_;
  const token_list& words_;
  const planning::insertion& insertion_;
  const named_table& table_;
  const table_column* key_;
  const table_column* id_;
  std::vector<const table_column*> columns_; // Of the values. Null: the map lacks it.
  std::size_t key_at_ = no_index;
  std::size_t id_at_ = no_index;
  std::vector<row> rows_;
  std::uint64_t id_count_ = 0;
  std::uint64_t highest_id_ = 0;
  bool has_positive_ids_ = true;
  bool is_doomed_ = false;
  bool renumbers_ = false; // An existing row may get the generated id.
};

} // namespace

sql::plan plan_insert(const routing& x) { return insert_planner{x}.plan(); }

sql::plan check_assigned_id(const routing& x, sql::plan plan) {
  const auto& query = x.query;
  auto reads = false;
  auto assigns = false;
  auto is_only_on_update = query.insertion.rows.size() <= 1;
  for (const auto& call : query.calls)
    if (x.in.words.is(call.word, "last_insert_id")) {
      (x.in.words.is(call.word + 2, ")") ? reads : assigns) = true;
      is_only_on_update = is_only_on_update && query.assignments.contains(call.word);
    }
  if (!assigns || plan.pieces.empty())
    return plan;
  // The port learns the value from the OK, which has room for one id.
  const auto is_told = query.what != planning::query::kind::remove
                       && query.blocks[query.main].list.empty()
                       && (x.in.first == 0 || x.in.is_explained)
                       && (plan.id_count == 0 || is_only_on_update);
  if (plan.what != sql::plan::kind::one || reads || !is_told)
    return refused_plan(
      "LAST_INSERT_ID(expr) needs an INSERT or UPDATE of one slot, without RETURNING and "
      "LAST_INSERT_ID(). With a generated id, it must be in the UPDATE of a single row",
      "Write one row by its key, or read the value with a SELECT");
  mark_assigned_id(plan);
  return plan;
}

} // namespace troupe::sql::planning
