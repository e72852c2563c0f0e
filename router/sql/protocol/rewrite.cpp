#include "router/sql/protocol/rewrite.hpp"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::router {

namespace {

// Of the name of a column.
constexpr std::size_t alias_bytes_max = 255;

bool ends_select_list(const sql_word& x) {
  switch (x.id) {
    case sql_id("except"):
    case sql_id("for"):
    case sql_id("from"):
    case sql_id("group"):
    case sql_id("having"):
    case sql_id("intersect"):
    case sql_id("into"):
    case sql_id("limit"):
    case sql_id("order"):
    case sql_id("union"):
    case sql_id("where"):
    case sql_id(";"):
    case sql_id(")"):
      return true;
    default:
      return x.what == sql_word::kind::end;
  }
}

bool is_alias(const sql_word& x) {
  switch (x.id) {
    case sql_id("cross"):
    case sql_id("inner"):
    case sql_id("join"):
    case sql_id("left"):
    case sql_id("natural"):
    case sql_id("on"):
    case sql_id("right"):
    case sql_id("straight_join"):
    case sql_id("using"):
      return false;
    default:
      return x.is_name() && !ends_select_list(x);
  }
}

/// Whether a server executes it at once, and does not store it.
bool is_executed(const sql_word& first) {
  return first.is("select") || first.is("with") || first.is("(") || first.is("insert")
         || first.is("update") || first.is("delete") || first.is("replace")
         || first.is("set") || first.is("do") || first.is("call") || first.is("show")
         || first.is("use") || first.is("commit") || first.is("start");
}

class rewriter {
public:
  rewriter(
    std::string_view text, const sql_syntax& syntax, const sql_replacements& values)
      : text_{text}, values_{values} {
    auto words = sql_words{text, syntax};
    do
      words_.push_back(words.next());
    while (words_.back().what != sql_word::kind::end);
  }

  std::string run() {
    for (std::size_t i = 0; i + 1 < words_.size(); ++i) {
      if ((i == 0 || at(i - 1).is(";")) && !is_executed(at(i)))
        break;
      if (at(i).is(";")) // The server knows about the statement before the next one.
        values_ = {
          .own_number = values_.own_number,
          .clients = values_.clients,
          .database = values_.database};
      look(i);
    }
    for (std::size_t i = 0; i < words_.size(); ++i)
      if (at(i).is("select"))
        keep_names(i + 1);
    return apply();
  }

private:
  struct edit {
    std::size_t from = 0; ///< Bytes of the text.
    std::size_t to = 0;
    std::string text;
  };

  [[nodiscard]] const sql_word& at(std::size_t i) const {
    return words_[std::min(i, words_.size() - 1)];
  }
  [[nodiscard]] std::size_t begin_of(std::size_t i) const {
    return static_cast<std::size_t>(at(i).raw.data() - text_.data());
  }
  [[nodiscard]] std::size_t end_of(std::size_t i) const {
    return begin_of(i) + at(i).raw.size();
  }

  void add(const edit& x) { edits_.emplace(x.from, x); }

  void replace(std::size_t first, std::size_t last, std::string text) {
    add({begin_of(first), end_of(last), std::move(text)});
  }

  void append(std::size_t i, std::string text) {
    add({end_of(i), end_of(i), std::move(text)});
  }

  /// The former expression stays in it, so that the result has its type.
  template <class Number>
  void put(std::size_t first, std::size_t last, const std::optional<Number>& value) {
    const auto former = text_.substr(begin_of(first), end_of(last) - begin_of(first));
    if (value && at(first).what == sql_word::kind::system)
      replace(first, last, fmt::format("IF(1,CAST({} AS UNSIGNED),{})", *value, former));
    else if (value)
      replace(first, last, fmt::format("IF(1,{},{})", *value, former));
  }

  /// The index of the bracket that closes the one at `i`.
  [[nodiscard]] std::size_t closing(std::size_t i) const {
    for (auto depth = 0; i + 1 < words_.size(); ++i) {
      depth += at(i).is("(") ? 1 : at(i).is(")") ? -1 : 0;
      if (depth == 0)
        break;
    }
    return i;
  }

  void look(std::size_t i) {
    const auto& x = at(i);
    const auto id = sql_id(x.inner);
    if (x.what == sql_word::kind::system && id == sql_id("warning_count"))
      put(i, i, values_.warning_count);
    else if (x.what == sql_word::kind::system && id == sql_id("error_count"))
      put(i, i, values_.error_count);
    else if (x.is_name() && id == sql_id("processlist") && values_.clients != nullptr)
      look_at_list(i);
    else if (at(i + 1).is("(") && (i == 0 || !at(i - 1).is(".")))
      look_at_call(i);
  }

  void look_at_call(std::size_t i) {
    const auto& x = at(i);
    if (x.is("is_used_lock") && values_.clients != nullptr) {
      const auto [before, after] = sql_owner_expression(*values_.clients);
      add({begin_of(i), begin_of(i), before});
      append(closing(i + 1), after);
    }
    if (!at(i + 2).is(")"))
      return;
    if (x.is("connection_id") && values_.own_number)
      replace(i, i + 2, fmt::format("CAST({} AS UNSIGNED)", *values_.own_number));
    else if (x.is("found_rows"))
      put(i, i + 2, values_.found_rows);
    else if (x.is("row_count"))
      put(i, i + 2, values_.row_count);
  }

  void look_at_list(std::size_t i) {
    if (i == 0)
      return;
    const auto is_full = i > 1 && at(i - 1).is("full");
    if (const auto first = i - (is_full ? 2 : 1); at(first).is("show"))
      return replace(first, i, sql_show_process_list(*values_.clients, is_full));
    const auto has_database = i > 2 && at(i - 1).is(".");
    const auto first = has_database ? i - 2 : i;
    const auto database = has_database ? at(first).inner : values_.database;
    const auto& before = at(first - 1);
    if (
      sql_id(database) != sql_id("information_schema") || at(i + 1).is(".")
      || !(before.is("from") || before.is("join") || before.is(",")))
      return;
    const auto alias = is_alias(at(i + 1)) ? std::string_view{} : at(i).raw;
    replace(first, i, fmt::format("({}) {}", sql_process_table(*values_.clients), alias));
  }

  /// Gives each changed column of a list the name that the server would have given it.
  void keep_names(std::size_t first) {
    while (at(first).is("distinct") || at(first).is("all") || at(first).is("sql_no_cache")
           || at(first).is("sql_calc_found_rows"))
      ++first;
    for (auto i = first;; i = at(i).is("(") ? closing(i) + 1 : i + 1) {
      if (!at(i).is(",") && !ends_select_list(at(i)))
        continue;
      if (i > first)
        keep_name(first, i - 1);
      if (!at(i).is(","))
        return;
      first = i + 1;
    }
  }

  void keep_name(std::size_t first, std::size_t last) {
    const auto from = begin_of(first);
    const auto to = end_of(last);
    const auto may_be_alias = at(last).is_name() || at(last).what == sql_word::kind::text;
    const auto next = edits_.lower_bound(from);
    const auto is_changed = next != edits_.end() && next->second.to <= to;
    if (!is_changed || (may_be_alias && !at(last).is("null")))
      return;
    auto alias = std::string{" AS `"};
    for (const auto x : text_.substr(from, std::min(to - from, alias_bytes_max)))
      alias.append(x == '`' ? 2 : 1, x);
    append(last, alias + '`');
  }

  std::string apply() {
    auto result = std::string{};
    auto done = std::size_t{0};
    for (const auto& [_, x] : edits_) {
      if (x.from < done)
        continue;
      result.append(text_.substr(done, x.from - done)).append(x.text);
      done = x.to;
    }
    return result.append(text_.substr(done));
  }

  std::string_view text_;
  sql_replacements values_;
  std::vector<sql_word> words_; // The last one is the end.
  std::multimap<std::size_t, edit>
    edits_; // By `from`, and then in the order of their making.
};

} // namespace

std::string
rewrite_sql(std::string_view text, const sql_syntax& syntax, const sql_replacements& x) {
  return rewriter{text, syntax, x}.run();
}

} // namespace troupe::router
