#include "actors/base/containers.hpp"
#include "router/sql/keeper/definitions.hpp"
#include "router/sql/protocol/failures.hpp"
#include "router/sql/protocol/lexer.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

using layout_kind = table_layout::kind;
using verdict = std::optional<sql_error>;

constexpr auto by_a_dump
  = "Create another table, and load a dump of the rows into it through the port";

/// Calls `test` with the words, once for each way in which a session may have read them.
bool any_reading(
  std::string_view code, const std::function<bool(const std::vector<lexeme>&)>& test) {
  for (const auto has_escapes : {true, false}) {
    auto words = lexer{code, {has_escapes, true, syntax::pairs::none, 999'999}};
    auto all = std::vector<lexeme>{};
    for (auto x = words.next(); x.what != lexeme::kind::end; x = words.next())
      all.push_back(x);
    if (test(all))
      return true;
  }
  return false;
}

/// The definitions do not show it if another column takes the name.
bool drops_or_renames(std::string_view statement, std::string_view key) {
  return any_reading(statement, [key](const std::vector<lexeme>& all) {
    for (auto i = std::size_t{0}; i < all.size(); ++i) {
      const auto is_change = all[i].is("change");
      const auto is_rename = all[i].is("rename");
      if (!is_change && !is_rename && !all[i].is("drop"))
        continue;
      auto at = i + 1;
      for (const auto* word : {"column", "if", "exists"})
        if (at < all.size() && all[at].is(word))
          ++at;
      if (
        at < all.size() && all[at].is_name() && is_same_sql_column(all[at].inner, key)
        && !(is_rename && at == i + 1)
        && !(
          is_change && at + 1 < all.size() && is_same_sql_column(all[at + 1].inner, key)))
        return true;
    }
    return false;
  });
}

/// Whether each value keeps its bytes.
bool keeps_values(const defined_column& before, const defined_column& after) {
  const auto& x = before.routed;
  const auto& y = after.routed;
  if (x.what != y.what || y.size < x.size)
    return false;
  if (x.what == table_column::kind::integer)
    return x.is_unsigned == y.is_unsigned || (x.is_unsigned && y.size > x.size);
  return before.charset == after.charset;
}

class table_judge {
public:
  table_judge(const change_of_tables& change, const std::string& table)
      : change_{change}, table_{table}, layout_{change.database.tables.at(table)},
        after_{change.after.at(table)} {
    if (change.before.contains(table))
      before_ = &change.before.at(table);
  }

  [[nodiscard]] verdict all() const {
    if (!after_.is_plain)
      return sql_refusal(
        fmt::format("'{}' would be a view, a sequence or a versioned table", table_),
        "Use a plain table, or a name that 'sql table' has not declared");
    if (!after_.has_transactions)
      return sql_refusal(
        fmt::format("The engine of '{}' would have no transactions", table_),
        "Use ENGINE=InnoDB");
    if (layout_.what == layout_kind::split) {
      if (auto why = key())
        return why;
      if (auto why = unique_indexes())
        return why;
    }
    return layout_.what == layout_kind::apart ? std::nullopt : new_columns();
  }

  [[nodiscard]] verdict foreign_keys() const {
    for (const auto& [name, x] : after_.foreign_keys) {
      if (!may_refer_to(x))
        return sql_refusal(
          fmt::format(
            "The foreign key '{}' of '{}' could refer to rows of '{}' in another schema",
            name, table_, x.parent),
          layout_.what == layout_kind::apart
            ? "Leave it out, or give both tables the same --group"
          : layout_.what == layout_kind::global
            ? "Leave it out, or declare that table with --global too"
            : "Leave it out, let it join the shard keys of two split tables, or declare "
              "that table with --global");
      if (changes_key(x))
        return sql_refusal(
          fmt::format(
            "The foreign key '{}' could change '{}', the key of '{}'", name, layout_.key,
            table_),
          "Use RESTRICT, or ON DELETE CASCADE");
    }
    return std::nullopt;
  }

private:
  [[nodiscard]] verdict key() const {
    const auto* x = after_.column(layout_.key);
    if (x != nullptr && x->routed.what == table_column::kind::other)
      return sql_refusal(
        fmt::format(
          "'{}', the key of '{}', would have a type in which equal values can differ in "
          "their bytes",
          layout_.key, table_),
        "Use an integer, VARBINARY, or VARCHAR with the collation utf8mb4_nopad_bin "
        "(MySQL: utf8mb4_0900_bin)");
    if (x != nullptr && x->is_generated)
      return sql_refusal(
        fmt::format("'{}', the key of '{}', would be generated", layout_.key, table_),
        "Use a column whose values the statements give");
    if (before_ == nullptr)
      return std::nullopt;
    const auto* old = before_->column(layout_.key);
    if (
      (x == nullptr || old == nullptr || !keeps_values(*old, *x)
       || drops_or_renames(change_.statement, layout_.key))
      && change_.has_rows(table_))
      return sql_refusal(
        fmt::format(
          "'{}' has rows, so its key '{}' can only be widened, not dropped, renamed or "
          "converted",
          table_, layout_.key),
        by_a_dump);
    return std::nullopt;
  }

  [[nodiscard]] verdict unique_indexes() const {
    for (const auto& [name, columns] : after_.unique_indexes) {
      const auto* only = columns.size() == 1 ? after_.column(columns.front()) : nullptr;
      if (
        (only == nullptr || !only->routed.is_id)
        && std::ranges::none_of(
          columns, [this](const auto& x) { return is_same_sql_column(x, layout_.key); }))
        return sql_refusal(
          fmt::format(
            "The unique index '{}' of '{}' would lack the key '{}', so two slots could "
            "have equal values",
            name, table_, layout_.key),
          "Add the whole key to the index, or make the index not unique");
    }
    return std::nullopt;
  }

  [[nodiscard]] verdict new_columns() const {
    if (before_ == nullptr)
      return std::nullopt;
    for (const auto& each : after_.columns) {
      const auto& x = each.routed;
      const auto* old = before_->column(x.name);
      const auto is_new = old == nullptr || drops_or_renames(change_.statement, x.name);
      if (x.is_id && (is_new || !old->routed.is_id) && change_.has_rows(table_))
        return sql_refusal(
          fmt::format(
            "'{}' has rows, so each slot would number the new AUTO_INCREMENT column '{}' "
            "by itself",
            table_, x.name),
          by_a_dump);
      if (
        layout_.what == layout_kind::global && x.has_varying_default && is_new
        && change_.has_rows(table_))
        return sql_refusal(
          fmt::format(
            "The default of '{}' would fill the copies of the global table '{}' with "
            "different values",
            x.name, table_),
          "Add the column with a constant default, and set its values with UPDATE");
    }
    return std::nullopt;
  }

  [[nodiscard]] bool may_refer_to(const foreign_key& x) const {
    const auto* found = find_or_null(change_.database.tables, x.parent);
    if (found == nullptr)
      return false;
    const auto& parent = *found;
    if (layout_.what == layout_kind::apart || parent.what == layout_kind::apart)
      return parent.schema == layout_.schema;
    return parent.what == layout_kind::global
           || (layout_.what == layout_kind::split && std::ranges::any_of(x.columns, [&](const auto& pair) {
                 return is_same_sql_column(pair.first, layout_.key)
                        && is_same_sql_column(pair.second, parent.key);
               }));
  }

  /// @pre `may_refer_to(x)`.
  [[nodiscard]] bool changes_key(const foreign_key& x) const {
    const auto& parent = change_.database.tables.at(x.parent);
    return std::ranges::any_of(x.columns, [&](const auto& pair) {
      // The key of a split parent never changes.
      const auto may_change = parent.what != layout_kind::split
                              || !is_same_sql_column(pair.second, parent.key);
      return is_same_sql_column(pair.first, layout_.key)
             && (x.on_delete.starts_with("SET") || x.on_update.starts_with("SET") || (x.on_update == "CASCADE" && may_change));
    });
  }

  const change_of_tables& change_;
  const std::string& table_;
  const table_layout& layout_;
  const definition& after_;
  const definition* before_ = nullptr; // Null: it is new.
};

/// The same statement has to be right in each schema.
verdict judge_tables_together(const change_of_tables& x) {
  for (const auto& name : x.tables) {
    const auto& first = x.database.tables.at(x.tables.front());
    const auto& each = x.database.tables.at(name);
    if (each.schema != first.schema)
      return sql_refusal(
        fmt::format("'{}' and '{}' are in different schemas", x.tables.front(), name),
        "Use one statement for each table");
  }
  return std::nullopt;
}

} // namespace

std::optional<sql_error> judge_change(const change_of_tables& x) {
  if (auto why = judge_tables_together(x))
    return why;
  for (const auto& each : x.after)
    if (!x.database.tables.contains(each.first))
      return sql_refusal(
        fmt::format("The statement would create '{}', an ordinary table", each.first),
        "Declare that name with 'sql table' first");
  for (const auto& each : x.after) {
    const auto judge = table_judge{x, each.first};
    if (has_element(x.tables, each.first))
      if (auto why = judge.all())
        return why;
    if (auto why = judge.foreign_keys())
      return why;
  }
  return std::nullopt;
}

bool code_names(std::string_view code, std::string_view name) {
  return any_reading(code, [name](const std::vector<lexeme>& all) {
    return std::ranges::any_of(
      all, [name](const lexeme& x) { return x.is_name() && x.inner == name; });
  });
}

} // namespace troupe::sql
