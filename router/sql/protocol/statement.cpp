#include "router/sql/protocol/statement.hpp"

#include "actors/base/text.hpp"
#include "router/sql/protocol/vocabulary.hpp"

#include <algorithm>
#include <utility>

namespace troupe::sql {

namespace {

using word_kind = lexeme::kind;

// More are left to the master.
constexpr std::size_t names_max = 64;

// The levels of brackets are bits of one number.
constexpr auto depth_max = 63;

bool is_about_server(std::string_view database) {
  const auto id = sql_id(database);
  return id == sql_id("information_schema") || id == sql_id("performance_schema")
         || id == sql_id("mysql") || id == sql_id("sys");
}

verb verb_of(const lexeme& first) {
  switch (first.id) {
    case sql_id("select"):
    case sql_id("values"):
    case sql_id("with"):
      return verb::select;
    case sql_id("desc"):
    case sql_id("describe"):
    case sql_id("explain"):
    case sql_id("show"):
      return verb::show;
    case sql_id("delete"):
    case sql_id("insert"):
    case sql_id("replace"):
    case sql_id("update"):
      return verb::write;
    case sql_id("set"):
      return verb::set;
    case sql_id("use"):
      return verb::use;
    case sql_id("call"):
    case sql_id("do"):
      return verb::evaluate;
    case sql_id("begin"):
      return verb::begin;
    case sql_id("commit"):
      return verb::commit;
    case sql_id("rollback"):
      return verb::rollback;
    case sql_id("release"):
    case sql_id("savepoint"):
      return verb::savepoint;
    case sql_id("get"):
      return verb::diagnostics;
    case sql_id("kill"):
      return verb::kill;
    default:
      return verb::other;
  }
}

/// Servers do not report what these statements leave behind.
std::uint32_t traits_of_first(const lexeme& first) {
  switch (first.id) {
    case sql_id("backup"):
    case sql_id("execute"):
    case sql_id("handler"):
    case sql_id("prepare"):
    case sql_id("xa"):
      return trait_pins;
    case sql_id("lock"):
      return trait_locks_tables;
    case sql_id("unlock"):
      return trait_unlocks_tables;
    case sql_id("get"):
      return trait_asks_warnings | trait_asks_row_count;
    case sql_id("alter"):
    case sql_id("create"):
    case sql_id("drop"):
    case sql_id("rename"):
      return trait_defines;
    default:
      return 0;
  }
}

/// None if it is no function that troupe has to know about.
std::optional<std::uint32_t> traits_of_call(std::uint64_t id) {
  switch (id) {
    case sql_id("get_lock"):
    case sql_id("release_all_locks"):
    case sql_id("release_lock"):
      return trait_named_lock;
    case sql_id("is_used_lock"):
      return trait_asks_owner;
    case sql_id("connection_id"):
      return trait_asks_own_number;
    case sql_id("found_rows"):
      return trait_asks_found_rows;
    case sql_id("row_count"):
      return trait_asks_row_count;
    case sql_id("nextval"):
    case sql_id("setval"):
      return trait_next_value;
    case sql_id("lastval"):
      return trait_last_value;
    case sql_id("current_role"):
    case sql_id("is_free_lock"):
    case sql_id("last_insert_id"):
    case sql_id("user"):
    case sql_id("version"):
      return trait_of_master;
    default:
      return std::nullopt;
  }
}

/// Finds the tables of a `SELECT`.
class table_reader {
public:
  /// `next` is the word after `x`.
  void add(const lexeme& x, const lexeme& next, statement_info& result) {
    if (expects_table_ && x.is_name() && !begins_query(x))
      return take_name(x, next, result);
    const auto expected = std::exchange(expects_table_, false);
    switch (x.id) {
      case sql_id("("):
        if (depth_ == depth_max)
          result.traits |= trait_of_master;
        depth_ = std::min(depth_ + 1, depth_max);
        set(queries_, false);
        set(lists_, expected);
        expects_table_ = expected;
        break;
      case sql_id(")"):
        depth_ = std::max(depth_ - 1, 0);
        break;
      case sql_id("."):
        expects_table_ = expected;
        break;
      case sql_id(","):
      case sql_id("join"):
      case sql_id("straight_join"):
        expects_table_ = has(lists_);
        break;
      case sql_id("from"): // Also a word of EXTRACT and TRIM, and of FOR SYSTEM_TIME.
        if (has(queries_) && !has(lists_)) {
          set(lists_, true);
          expects_table_ = true;
        }
        break;
      default:
        look_at_clause(x, next);
    }
  }

private:
  static bool begins_query(const lexeme& x) {
    return x.is("select") || x.is("with") || x.is("values");
  }

  void look_at_clause(const lexeme& x, const lexeme& next) {
    if (x.is("select"))
      set(queries_, true);
    // An index hint has FOR ORDER BY, so only these words certainly end the list.
    const auto is_hint = std::exchange(is_after_for_, x.is("for"));
    if (
      begins_query(x) || x.is("where") || x.is("having") || x.is("limit")
      || (next.is("by") && !is_hint))
      set(lists_, false);
  }

  void take_name(const lexeme& x, const lexeme& next, statement_info& result) {
    if (next.is(".")) {
      database_ = x.inner;
      return;
    }
    expects_table_ = false;
    const auto database = std::exchange(database_, {});
    if (x.is("dual") || (x.is("json_table") && next.is("(")))
      return;
    result.traits |= trait_has_from;
    if (is_about_server(database) || result.tables.size() >= names_max)
      result.traits |= trait_of_master;
    else
      result.tables.push_back({std::string{database}, std::string{x.inner}});
  }

  [[nodiscard]] bool has(std::uint64_t bits) const { return (bits >> depth_ & 1) != 0; }
  void set(std::uint64_t& bits, bool value) const {
    const auto bit = std::uint64_t{1} << depth_;
    bits = value ? bits | bit : bits & ~bit;
  }

  int depth_ = 0;
  std::uint64_t queries_ = 0; // For each level of brackets: it has a SELECT.
  std::uint64_t lists_ = 0;   // The same: it is within a list of tables.
  bool expects_table_ = false;
  bool is_after_for_ = false;
  std::string_view database_;
};

class statement_reader {
public:
  statement_reader(std::string_view text, const sql::syntax& syntax)
      : text_{text}, is_mysql_{syntax.is_mysql}, words_{text, syntax}, next_{
                                                                         words_.next()} {}

  statement_info read() {
    while (next_.what != word_kind::end) {
      last_ = std::exchange(word_, std::exchange(next_, words_.next()));
      if (word_.is(";"))
        count_ = 0;
      else
        look();
    }
    if (result_.has(trait_many)) { // Nothing is known about the order of their effects.
      result_.verb = sql::verb::other;
      result_.traits &= ~std::uint32_t{trait_unlocks_tables | trait_shows_warnings};
    }
    // The reports of lasting changes cannot be told from those of the temporary values.
    if (result_.has(trait_for_itself) && result_.has(trait_many | trait_calls_routine))
      mark(trait_pins);
    result_.hint = words_.hint();
    return std::move(result_);
  }

private:
  void mark(std::uint32_t traits) { result_.traits |= traits; }

  void look() {
    if (count_ > 0 || !word_.is("("))
      ++count_;
    if (count_ == 1 && !word_.is("("))
      begin();
    else if (count_ == 2)
      look_at_second();
    if (traits_of_first(first_) == trait_defines && is_kind_next_)
      look_at_kind();
    tables_.add(word_, next_, result_);
    if (word_.what == word_kind::variable)
      look_at_variable();
    else if (word_.what == word_kind::system)
      look_at_system_variable();
    else if (word_.is_name())
      look_at_name();
    else if (word_.is("[") || word_.is("{")) // Other dialects quote and call so.
      mark(trait_of_master);
    else if (word_.is(",") && is_after_limit_)
      mark(trait_counts_otherwise);
  }

  void begin() {
    if (std::exchange(has_begun_, true))
      mark(trait_many);
    first_ = word_;
    result_.verb = verb_of(word_);
    mark(traits_of_first(word_));
    if (word_.is("call"))
      mark(trait_calls_routine);
    if (is_mysql_ && (word_.is("do") || word_.is("update")))
      mark(trait_selects);
  }

  void look_at_second() {
    if (is_mysql_ && word_.is("instance") && (first_.is("lock") || first_.is("unlock"))) {
      result_.traits &= ~std::uint32_t{trait_locks_tables | trait_unlocks_tables};
      mark(trait_pins);
    } else if (is_mysql_ && first_.is("set") && word_.is("resource")) {
      mark(trait_pins);
    } else if (first_.is("start") && word_.is("transaction")) {
      result_.verb = sql::verb::begin;
    } else if (first_.is("begin") && !word_.is("work")) { // A compound statement.
      result_.verb = sql::verb::other;
      mark(trait_calls_routine);
    } else if (first_.is("show")) {
      look_at_subject();
    } else if (first_.is("set")) {
      if (word_.is("transaction"))
        mark(trait_for_next);
      if (word_.is("statement") && !is_mysql_)
        mark(trait_for_itself);
      if (word_.is("statement") || word_.is("password") || word_.is("default"))
        result_.verb = sql::verb::other;
    }
  }

  /// What is created, altered, dropped or renamed.
  void look_at_kind() {
    switch (word_.id) {
      case sql_id("index"):
      case sql_id("sequence"):
      case sql_id("table"):
      case sql_id("view"):
        mark(trait_defines_table);
        break;
      case sql_id("database"):
      case sql_id("schema"):
        mark(trait_defines_database);
        break;
      case sql_id("or"):
      case sql_id("replace"):
      case sql_id("temporary"):
      case sql_id("unique"):
        return;
      default:
        break;
    }
    is_kind_next_ = count_ == 1;
  }

  void look_at_subject() {
    if (!word_.is("warnings") && !word_.is("errors") && !word_.is("count"))
      return;
    result_.verb = sql::verb::diagnostics;
    mark(trait_asks_warnings);
    if (word_.is("errors"))
      mark(trait_shows_errors);
    if (!word_.is("count") && (next_.what == word_kind::end || next_.is(";")))
      mark(trait_shows_warnings);
  }

  void look_at_variable() {
    // An account is written `name@host`, without a blank.
    const auto is_host = (last_.is_name() || last_.what == word_kind::text)
                         && last_.raw.end() == word_.raw.begin()
                         && (result_.verb == sql::verb::show || first_.is("grant")
                             || first_.is("revoke") || result_.has(trait_defines));
    if (sql_id(word_.inner) != sql_id(reads_name))
      return mark(is_host ? 0U : trait_pins);
    mark(trait_of_master);
    const auto is_target = first_.is("set") && (last_.is("set") || last_.is(","));
    if (is_target || next_.is(":") || last_.is("into"))
      take_reads(is_target);
  }

  void take_reads(bool is_target) {
    mark(trait_sets_reads);
    result_.reads.reset();
    auto ahead = words_;
    auto value = ahead.next();
    if (next_.is(":"))
      value = ahead.next();
    const auto after = ahead.next();
    if (!is_target || (after.what != word_kind::end && !after.is(",") && !after.is(";")))
      return;
    if (value.is("null"))
      result_.reads = std::string{};
    else if (value.what == word_kind::text && parse_read_level(value.inner))
      result_.reads = std::string{value.inner};
  }

  void look_at_system_variable() {
    mark(trait_of_master);
    const auto id = sql_id(word_.inner);
    if (id == sql_id("warning_count") || id == sql_id("error_count"))
      mark(trait_asks_warnings);
    const auto has_scope = word_.raw.size() > word_.inner.size() + 2;
    const auto is_of_transaction
      = id == sql_id("tx_isolation") || id == sql_id("tx_read_only")
        || id == sql_id("transaction_isolation") || id == sql_id("transaction_read_only");
    if (first_.is("set") && is_of_transaction && !has_scope)
      mark(trait_for_next);
    look_for_tracking();
  }

  void look_for_tracking() {
    constexpr auto prefix = std::string_view{"session_track"};
    if (sql_id(word_.inner.substr(0, prefix.size())) == sql_id(prefix))
      mark(trait_asks_tracking);
  }

  void look_at_name() {
    if (first_.is("set"))
      look_for_tracking();
    if (next_.is("(") || (first_.is("call") && count_ > 1 && !next_.is(".")))
      look_at_call();
    if (sql_id(word_.inner) == sql_id("processlist"))
      mark(trait_asks_clients);
    // The reports of their changes cannot be told from those of the temporary values.
    if (
      result_.has(trait_for_itself) && last_.is("for")
      && (word_.is("set") || word_.is("use") || word_.is("call") || word_.is("execute")))
      mark(trait_pins);
    if (
      result_.has(trait_for_itself) && last_.is("for")
      && verb_of(word_) == sql::verb::write) {
      writes_for_itself_ = true;
      has_values_ = false;
    }
    look_at_keyword();
  }

  void look_at_call() {
    // These name a table or an index, and its columns.
    if (
      traits_of_first(first_) == trait_defines
      || ((result_.verb == sql::verb::write || writes_for_itself_) && !has_values_))
      return;
    const auto is_own = last_.is(".") || first_.is("call");
    const auto traits = traits_of_call(word_.id);
    const auto is_of_sequence
      = (traits.value_or(0) & (trait_next_value | trait_last_value)) != 0;
    if (traits && !last_.is(".") && !(is_mysql_ && is_of_sequence))
      return mark(*traits);
    if (!is_own && is_plain_call(word_.id, is_mysql_))
      return;
    mark(trait_calls_routine);
    if (result_.routines.size() < names_max)
      result_.routines.push_back(sql_id(word_.inner));
  }

  void look_at_keyword() {
    switch (word_.id) {
      case sql_id("select"):
        mark(trait_selects);
        [[fallthrough]];
      case sql_id("set"):
      case sql_id("where"):
      case sql_id("join"):
      case sql_id("returning"):
      case sql_id("values"):
        has_values_ = true;
        break;
      case sql_id("value"):
        has_values_ = true;
        if (next_.is("for") && !is_mysql_)
          mark(last_.is("previous") ? trait_last_value : trait_next_value);
        break;
      case sql_id("currval"):
      case sql_id("nextval"):
        if (last_.is(".") && !is_mysql_)
          mark(word_.is("currval") ? trait_last_value : trait_next_value);
        break;
      case sql_id("limit"):
        is_after_limit_ = true;
        break;
      case sql_id("into"):
      case sql_id("procedure"):
        mark(trait_of_master | trait_counts_otherwise);
        break;
      case sql_id("except"):
      case sql_id("intersect"):
      case sql_id("offset"):
      case sql_id("sql_calc_found_rows"):
      case sql_id("union"):
        mark(trait_counts_otherwise);
        break;
      case sql_id("current_role"):
        mark(trait_of_master);
        break;
      default:
        look_at_effect();
    }
  }

  void look_at_effect() {
    switch (word_.id) {
      case sql_id("delete"):
      case sql_id("update"):
      case sql_id("share"):
        if (!word_.is("share") || last_.is("in") || last_.is("for"))
          mark(trait_locks_rows);
        if (first_.is("with") && last_.is(")") && !word_.is("share"))
          result_.verb = sql::verb::write;
        break;
      case sql_id("export"):
      case sql_id("lock"):
        if (first_.is("flush") || next_.is("table") || next_.is("tables"))
          mark(trait_locks_tables);
        break;
      case sql_id("temporary"):
        if (last_.is("create") || last_.is("replace"))
          mark(trait_pins);
        break;
      case sql_id("role"):
        if (last_.is("set") && !next_.is("="))
          mark(trait_pins | trait_sets_role);
        break;
      case sql_id("character"):
      case sql_id("charset"):
      case sql_id("collate"):
        if (first_.is("set"))
          mark(trait_sets_collation);
        break;
      case sql_id("table"): // A query of MySQL.
        if (is_mysql_ && result_.verb == sql::verb::select)
          mark(trait_calls_routine);
        break;
      case sql_id("global"):
      case sql_id("persist"):
      case sql_id("persist_only"):
        if (first_.is("set"))
          mark(trait_of_master);
        break;
      case sql_id("snapshot"):
        if (last_.is("consistent"))
          mark(trait_takes_snapshot);
        break;
      case sql_id("to"):
        if (first_.is("rollback"))
          result_.verb = sql::verb::savepoint;
        break;
      case sql_id("variables"):
        if (first_.is("show") && may_show_tracking())
          mark(trait_asks_tracking);
        break;
      default:
        break;
    }
  }

  [[nodiscard]] bool may_show_tracking() const {
    return (!next_.is("like") && !next_.is("where")) || text_.find('%') != text_.npos
           || has_substring(text_, "_track_");
  }

  std::string_view text_;
  bool is_mysql_;
  lexer words_;
  lexeme next_;
  lexeme word_;
  lexeme last_;
  lexeme first_;          // Of the present statement.
  std::size_t count_ = 0; // Of its words.
  table_reader tables_;
  statement_info result_;
  bool is_kind_next_ = true;
  bool has_begun_ = false;
  bool writes_for_itself_ = false; // SET STATEMENT ... FOR is followed by a write.
  bool has_values_ = false;        // What follows may be an expression.
  bool is_after_limit_ = false;
};

} // namespace

bool statement_info::is_harmless() const {
  if (has(trait_calls_routine | trait_next_value | trait_named_lock))
    return false;
  // INTO OUTFILE writes.
  if (verb == sql::verb::select)
    return !has(trait_of_master) || !has(trait_counts_otherwise);
  return verb == sql::verb::show || verb == sql::verb::set || verb == sql::verb::use
         || verb == sql::verb::diagnostics;
}

bool statement_info::is_within_transaction() const {
  return verb == sql::verb::select || verb == sql::verb::show || verb == sql::verb::write
         || verb == sql::verb::savepoint || verb == sql::verb::diagnostics;
}

bool statement_info::clears_warnings() const {
  return has(trait_has_from | trait_defines_table) || verb == sql::verb::write
         || verb == sql::verb::show;
}

statement_info read_sql_statement(std::string_view text, const sql::syntax& syntax) {
  return statement_reader{text, syntax}.read();
}

} // namespace troupe::sql
