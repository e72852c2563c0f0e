#include "router/sql/protocol/statement.hpp"

#include "router/sql/protocol/words.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <span>
#include <system_error>

namespace troupe::router {

namespace {

using word_kind = sql_word::kind;
using word_list = std::span<const std::string_view>;

// A select and what follows from it.
constexpr auto reads = std::array<std::string_view, 7>{
  "desc", "describe", "explain", "select", "show", "values", "with"};

constexpr auto within_transaction = std::array<std::string_view, 11>{
  "delete", "desc",      "explain", "insert", "release", "replace",
  "select", "savepoint", "show",    "update", "with"};

// Words before a bracket that do not call a function of a user, which could write.
constexpr auto harmless_calls = std::array<std::string_view, 42>{
  "all",      "and",    "any",   "as",       "avg",     "by",       "cast",
  "coalesce", "concat", "count", "database", "date",    "distinct", "else",
  "exists",   "from",   "if",    "ifnull",   "in",      "interval", "join",
  "length",   "like",   "lower", "max",      "min",     "not",      "now",
  "on",       "or",     "over",  "round",    "select",  "sum",      "then",
  "union",    "upper",  "using", "values",   "version", "when",     "where"};

// What these leave behind is not in the reports of the server about the session.
constexpr auto keepers
  = std::array<std::string_view, 4>{"flush", "handler", "lock", "xa"};

constexpr auto locks = std::array<std::string_view, 5>{
  "get_lock", "is_free_lock", "is_used_lock", "release_all_locks", "release_lock"};

// About the statement before.
constexpr auto about_last = std::array<std::string_view, 4>{
  "error_count", "found_rows", "row_count", "warning_count"};

// Only the master's connection knows them, or they write to its disk.
constexpr auto of_writer
  = std::array<std::string_view, 4>{"dumpfile", "last_gtid", "lastval", "outfile"};

// After SHOW: about a server, and not about data.
constexpr auto about_server = std::array<std::string_view, 13>{
  "all",     "binary",   "binlog",  "engine", "global", "master", "processlist",
  "replica", "replicas", "session", "slave",  "slaves", "status"};

constexpr auto not_repeated = std::array<std::string_view, 5>{
  "default", "global", "password", "statement", "transaction"};

bool is_one_of(word_list all, std::string_view x) {
  return std::ranges::find(all, x) != all.end();
}

/// Hashes the words of a statement. Lists of values have one form, whatever their length.
/// Source: FNV-1a.
class form_hash {
public:
  void add(const sql_word& x) {
    if (x.what == word_kind::value) {
      if (!after_value_)
        add("?");
      after_value_ = true;
    } else if (x.text != "," || !after_value_) {
      after_value_ = false;
      add(x.text);
    }
  }
  [[nodiscard]] std::uint64_t value() const { return value_; }

private:
  void add(std::string_view text) {
    for (const auto x : text)
      value_ = (value_ ^ static_cast<unsigned char>(x)) * 0x100'0000'01b3;
    value_ = (value_ ^ 0xff) * 0x100'0000'01b3; // Between two words.
  }

  std::uint64_t value_ = 0xcbf2'9ce4'8422'2325;
  bool after_value_ = false;
};

/// What the words after SET say.
class setting_reader {
public:
  void add(const sql_word& x) {
    if (count_++ == 0) {
      is_repeated_ = !is_one_of(not_repeated, x.text);
      is_for_next_ = x.what == word_kind::name && x.text == "transaction";
    }
    depth_ += x.text == "(" ? 1 : x.text == ")" ? -1 : 0;
    has_list_ = has_list_ || (x.text == "," && depth_ == 0);
    has_user_variable_ = has_user_variable_ || x.what == word_kind::variable;
    if (x.text == "global")
      is_repeated_ = false;
    if (x.text.starts_with("session_track"))
      changes_tracking_ = true;
    if (x.text == "=")
      is_assigned_ = true;
    else if (is_assigned_)
      has_expression_ = has_expression_ || x.what == word_kind::system || x.text == "(";
    else if (x.text != "session" && x.text != "local" && x.text != ":")
      subject_ += x.text;
  }

  void finish(sql_statement& result) const {
    const auto is_mixed
      = has_list_ && !is_for_next_ && (has_user_variable_ || !is_repeated_);
    result.keeps_session = is_mixed || changes_tracking_;
    result.keeps_connection = has_user_variable_ || result.keeps_session;
    result.is_setting = is_repeated_ && !result.keeps_connection;
    result.is_for_next = is_for_next_;
    result.place = result.is_setting ? sql_place::current : sql_place::writer;
    if (!result.is_setting || has_list_ || has_expression_)
      return;
    if (is_assigned_)
      result.subject = subject_;
    else if (subject_.starts_with("names") || subject_.starts_with("char"))
      result.subject = "names"; // SET CHARACTER SET sets the same variables.
  }

private:
  std::size_t count_ = 0;
  int depth_ = 0;
  bool is_repeated_ = false;
  bool is_for_next_ = false;
  bool has_list_ = false;
  bool has_user_variable_ = false;
  bool changes_tracking_ = false;
  bool is_assigned_ = false;
  bool has_expression_ = false;
  std::string subject_;
};

class statement_reader {
public:
  explicit statement_reader(std::string_view text) : words_{text} {}

  sql_statement read() {
    auto word = words_.next();
    while (word.text == "(" || word.text == ";")
      word = words_.next();
    first_ = word.text;
    begin();
    for (; word.what != word_kind::end; word = words_.next()) {
      form_.add(word);
      look(word);
      ++count_;
    }
    if (first_ == "set" && !has_many_)
      setting_.finish(result_);
    result_.is_harmless
      = result_.place == sql_place::reader && first_ != "with" && !calls_function_;
    result_.form = form_.value();
    return std::move(result_);
  }

private:
  void begin() {
    if (is_one_of(reads, first_))
      result_.place = sql_place::reader;
    if (first_ == "use")
      result_.place = sql_place::current;
    result_.is_clear = first_ == "use" || first_ == "set";
    result_.is_kill = first_ == "kill";
    result_.is_within_transaction = is_one_of(within_transaction, first_);
    result_.keeps_session = is_one_of(keepers, first_);
    if (first_ == "begin")
      result_.boundary = sql_boundary::begin;
    else if (first_ == "commit")
      result_.boundary = sql_boundary::commit;
    else if (first_ == "rollback")
      result_.boundary = sql_boundary::rollback;
  }

  void look(const sql_word& x) {
    if (ended_)
      take_second_statement();
    ended_ = x.text == ";";
    look_for_call(x);
    look_at_boundary(x);
    if (is_one_of(about_last, x.text))
      result_.is_about_last = true;
    if (first_ == "set" && count_ > 0 && !ended_) {
      if (x.text == "last_insert_id")
        result_.needs_insert_id = true;
      return setting_.add(x);
    }
    if (x.what == word_kind::variable || is_one_of(locks, x.text)) {
      result_.keeps_connection = true;
      use_writer();
    } else if (x.text == "last_insert_id" || x.text == "identity") {
      result_.needs_insert_id = true;
      use_writer();
    } else if (is_one_of(of_writer, x.text)) {
      use_writer();
    } else if (is_one_of(about_last, x.text) && result_.place == sql_place::reader) {
      result_.place = sql_place::last;
    } else if (x.text == "temporary" && (first_ == "create" || first_ == "drop")) {
      result_.keeps_session = true;
    } else if (first_ == "show" && (count_ == 1 || x.text == "processlist")) {
      look_at_subject(x.text);
    }
  }

  /// A column may have the name of a function, too, but it is not called.
  void look_for_call(const sql_word& x) {
    if (x.text == "(" && !last_name_.empty()) {
      result_.needs_found_rows |= last_name_ == "found_rows" && !has_many_;
      calls_function_ = calls_function_ || !is_one_of(harmless_calls, last_name_);
    }
    const auto is_name = x.what == word_kind::name || x.what == word_kind::quoted;
    last_name_ = is_name ? x.text : std::string{};
  }

  void look_at_boundary(const sql_word& x) {
    if (has_many_)
      return;
    if (first_ == "start" && count_ == 1 && x.text == "transaction") {
      result_.boundary = sql_boundary::begin;
    } else if (first_ == "begin" && x.text == "not") { // BEGIN NOT ATOMIC ...
      result_.boundary = sql_boundary::none;
    } else if (first_ == "rollback" && x.text == "to") { // A savepoint.
      result_.boundary = sql_boundary::none;
      result_.is_within_transaction = true;
    }
  }

  void look_at_subject(std::string_view what) {
    if (what == "warnings" || what == "errors" || what == "count") {
      result_.place = sql_place::last;
      result_.is_about_last = true;
    } else if (is_one_of(about_server, what)) {
      use_writer();
    }
  }

  void use_writer() { result_.place = sql_place::writer; }

  /// Nothing is known about the effects of several statements.
  void take_second_statement() {
    has_many_ = true;
    result_.boundary = sql_boundary::none;
    result_.is_within_transaction = false;
    result_.keeps_session = result_.keeps_session || first_ == "set" || first_ == "use";
    use_writer();
  }

  sql_words words_;
  std::string first_;
  sql_statement result_;
  form_hash form_;
  setting_reader setting_;
  std::size_t count_ = 0;
  bool ended_ = false;
  std::string last_name_; // If it is the word before.
  bool calls_function_ = false;
  bool has_many_ = false;
};

} // namespace

sql_statement read_sql_statement(std::string_view text) {
  return statement_reader{text}.read();
}

std::optional<sql_kill> read_sql_kill(std::string_view text) {
  auto result = sql_kill{};
  auto number = std::string_view{};
  for (auto words = sql_words{text};;) {
    const auto word = words.next();
    if (word.what == word_kind::end)
      break;
    if (word.text == "user" || word.text == "id")
      return std::nullopt;
    result.is_query = result.is_query || word.text == "query";
    if (word.what == word_kind::value)
      number = text.substr(std::min(text.size(), text.find_first_of("0123456789")));
  }
  const auto* end = number.data() + number.size();
  if (std::from_chars(number.data(), end, result.connection).ec != std::errc{})
    return std::nullopt;
  return result;
}

} // namespace troupe::router
