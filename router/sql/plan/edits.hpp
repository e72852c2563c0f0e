/// Rewrites a SQL statement for one shard: replaces tokens (*words*), and puts the shard's schema
/// before table names. Record the edits first, and then call `text` for each schema.
#pragma once

#include "router/sql/plan/input.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql::planning {

/// @pre the statement has no `/*! ... */`, and no two replacements overlap.
class edits {
public:
  explicit edits(const token_list& words) : words_{words} {}

  void replace(range words, std::string text);
  void append(std::size_t word, std::string text); ///< Inserts `text` after that token.

  /// Replaces the tokens by `schema`.`table`, with the schema that `text` or `write` gets later.
  void qualify(range words, std::string_view table);

  /// Qualifies tables and columns, and replaces LAST_INSERT_ID(). Result columns keep their names.
  /// @pre all tables are in the map, and in `database`.
  void
  adapt(const plan_input& in, const planning::query& query, std::string_view database);

  /// Returns the statement with all edits, and with `schema` before the qualified tables.
  [[nodiscard]] std::string text(std::string_view schema);

  /// Like `text`, but appends only these tokens and the text between them to `result`.
  void write(std::string& result, range words, std::string_view schema);

  /// Appends the comments before the first word, and behind the last one.
  void write_before(std::string& result) const;
  void write_behind(std::string& result) const;

private:
  struct edit {
    range words; ///< Empty: the text follows the word before them.
    std::string text;
    bool has_schema = false; ///< The schema stands before the text.
  };

  void add(edit x);
  [[nodiscard]] std::vector<edit>::const_iterator first_within(range words);
  void keep_names(const planning::block& block, std::vector<edit>& aliases);

  const token_list& words_;
  std::vector<edit> all_;
  bool is_sorted_ = true;
};

} // namespace troupe::sql::planning
