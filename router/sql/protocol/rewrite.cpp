#include "router/sql/protocol/rewrite.hpp"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

// Of the name of a column.
constexpr std::size_t alias_bytes_max = 255;

// The budget of one text. Each added byte costs 1. By default, a server takes no more anyway.
constexpr std::size_t cost_max = std::size_t{16} << 20;

// Of a look at a word or a client. The first look at each word is free.
constexpr std::size_t look_cost = 8;

// The server raises it, so it has the effects of any other error, also if it is prepared.
// MySQL takes a message of up to 128 characters.
constexpr auto too_costly = std::string_view{
  "SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = 1105, MESSAGE_TEXT = 'This text is too large for "
  "troupe to replace the process list, CONNECTION_ID() and the like in it. Use fewer of them'"};

/// The beginning of `text` that fits into an alias, without a part of a character.
std::string_view alias_part(std::string_view text, syntax::pairs charset) {
  if (text.size() <= alias_bytes_max)
    return text;
  auto size = std::size_t{0};
  if (charset == syntax::pairs::none) {
    // It may be UTF-8 or EUC. In both, a character begins next to each ASCII byte.
    const auto is_high
      = [text](std::size_t i) { return static_cast<unsigned char>(text[i]) >= 0x80; };
    size = alias_bytes_max;
    while (size > 0 && is_high(size) && is_high(size - 1))
      --size;
  } else {
    for (auto next = size; next <= alias_bytes_max;
         next += first_character_bytes(text.substr(next), charset))
      size = next;
  }
  return text.substr(0, size);
}

/// Where a character can end with the byte of a backtick, the alias is a literal: a server
/// would drop the byte after that character from a name. None ends with that of an apostrophe.
std::string quoted_alias(std::string_view text, const sql::syntax& syntax) {
  const auto quote = syntax.charset == sql::syntax::pairs::none ? '`' : '\'';
  const auto has_escapes = quote == '\'' && syntax.has_escapes;
  auto result = std::string{quote};
  while (!text.empty()) {
    const auto character = text.substr(0, first_character_bytes(text, syntax.charset));
    text.remove_prefix(character.size());
    result += character;
    if (character.front() == quote || (character.front() == '\\' && has_escapes))
      result += character;
  }
  return result + quote;
}

bool ends_select_list(const lexeme& x) {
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
      return x.what == lexeme::kind::end;
  }
}

bool is_alias(const lexeme& x) {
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
bool is_executed(const lexeme& first) {
  return first.is("select") || first.is("with") || first.is("(") || first.is("insert")
         || first.is("update") || first.is("delete") || first.is("replace")
         || first.is("set") || first.is("do") || first.is("call") || first.is("show")
         || first.is("use") || first.is("commit") || first.is("start");
}

class rewriter {
public:
  rewriter(std::string_view text, const sql::syntax& syntax, const replacements& values)
      : text_{text}, syntax_{syntax}, values_{values} {
    auto words = lexer{text, syntax};
    do
      words_.push_back(words.next());
    while (words_.back().what != lexeme::kind::end);
    free_looks_ = words_.size();
    match_brackets();
  }

  std::string run() {
    for (std::size_t i = 0; i + 1 < words_.size() && !is_spent(); ++i) {
      if ((i == 0 || at(i - 1).is(";")) && !is_executed(at(i)))
        break;
      if (at(i).is(";")) // The server knows about the statement before the next one.
        values_ = {
          .own_number = values_.own_number,
          .clients = values_.clients,
          .database = values_.database};
      look(i);
    }
    for (std::size_t i = 0; i < words_.size() && !edits_.empty() && !is_spent(); ++i)
      if (at(i).is("select"))
        keep_names(i + 1);
    return is_spent() ? std::string{too_costly} : apply();
  }

private:
  struct edit {
    std::size_t from = 0; ///< Bytes of the text.
    std::size_t to = 0;
    std::string text;
  };

  [[nodiscard]] const lexeme& at(std::size_t i) const {
    return words_[std::min(i, words_.size() - 1)];
  }
  [[nodiscard]] std::size_t begin_of(std::size_t i) const {
    return static_cast<std::size_t>(at(i).raw.data() - text_.data());
  }
  [[nodiscard]] std::size_t end_of(std::size_t i) const {
    return begin_of(i) + at(i).raw.size();
  }

  [[nodiscard]] bool is_spent() const { return cost_ > cost_max; }

  void count_looks(std::size_t count) {
    const auto unpaid = std::min(count, free_looks_);
    free_looks_ -= unpaid;
    cost_ += (count - unpaid) * look_cost;
  }

  /// Each use reads all of them, however few the asker may see.
  const process_list& clients() {
    count_looks(values_.clients->clients.size());
    return *values_.clients;
  }

  void add(edit x) {
    cost_ += x.text.size();
    const auto from = x.from;
    edits_.emplace(from, std::move(x));
  }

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
    if (value && at(first).what == lexeme::kind::system)
      replace(first, last, fmt::format("IF(1,CAST({} AS UNSIGNED),{})", *value, former));
    else if (value)
      replace(first, last, fmt::format("IF(1,{},{})", *value, former));
  }

  void match_brackets() {
    closing_.assign(words_.size(), words_.size() - 1);
    auto open = std::vector<std::size_t>{};
    for (std::size_t i = 0; i < words_.size(); ++i) {
      if (at(i).is("(")) {
        open.push_back(i);
      } else if (at(i).is(")") && !open.empty()) {
        closing_[open.back()] = i;
        open.pop_back();
      }
    }
  }

  void look(std::size_t i) {
    const auto& x = at(i);
    const auto id = sql_id(x.inner);
    if (x.what == lexeme::kind::system && id == sql_id("warning_count"))
      put(i, i, values_.warning_count);
    else if (x.what == lexeme::kind::system && id == sql_id("error_count"))
      put(i, i, values_.error_count);
    else if (x.is_name() && id == sql_id("processlist") && values_.clients != nullptr)
      look_at_list(i);
    else if (at(i + 1).is("(") && (i == 0 || !at(i - 1).is(".")))
      look_at_call(i);
  }

  void look_at_call(std::size_t i) {
    const auto& x = at(i);
    if (x.is("is_used_lock") && values_.clients != nullptr) {
      const auto [before, after] = owner_expression(clients(), syntax_.is_mysql);
      add({begin_of(i), begin_of(i), before});
      append(closing_[i + 1], after);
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
      return replace(first, i, show_process_list(clients(), is_full, syntax_.is_mysql));
    const auto has_database = i > 2 && at(i - 1).is(".");
    const auto first = has_database ? i - 2 : i;
    const auto database = has_database ? at(first).inner : values_.database;
    const auto& before = at(first - 1);
    if (
      sql_id(database) != sql_id("information_schema") || at(i + 1).is(".")
      || !(before.is("from") || before.is("join") || before.is(",")))
      return;
    const auto alias = is_alias(at(i + 1)) ? std::string_view{} : at(i).raw;
    replace(
      first, i,
      fmt::format("({}) {}", process_table(clients(), syntax_.is_mysql), alias));
  }

  /// Gives each changed column of a list the name that the server would have given it.
  void keep_names(std::size_t first) {
    while (at(first).is("distinct") || at(first).is("all") || at(first).is("sql_no_cache")
           || at(first).is("sql_calc_found_rows"))
      ++first;
    for (auto i = first; !is_spent(); i = at(i).is("(") ? closing_[i] + 1 : i + 1) {
      count_looks(1);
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
    const auto may_be_alias = at(last).is_name() || at(last).what == lexeme::kind::text;
    const auto next = edits_.lower_bound(from);
    const auto is_changed = next != edits_.end() && next->second.to <= to;
    if (!is_changed || (may_be_alias && !at(last).is("null")))
      return;
    const auto name = alias_part(text_.substr(from, to - from), syntax_.charset);
    append(last, " AS " + quoted_alias(name, syntax_));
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
  sql::syntax syntax_;
  replacements values_;
  std::vector<lexeme> words_; // The last one is the end.
  std::vector<std::size_t>
    closing_; // For each opening bracket, the index of its partner.
  std::size_t cost_ = 0;
  std::size_t free_looks_ = 0;
  std::multimap<std::size_t, edit>
    edits_; // By `from`, and then in the order of their making.
};

} // namespace

std::string
rewrite_sql(std::string_view text, const sql::syntax& syntax, const replacements& x) {
  return rewriter{text, syntax, x}.run();
}

} // namespace troupe::sql
