#include "router/sql/protocol/guard.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/sql/protocol/failures.hpp"
#include "router/sql/protocol/preconditions.hpp"

#include <algorithm>
#include <array>
#include <initializer_list>
#include <set>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

// Limits the look-ups for one text, and the texts within texts.
constexpr std::size_t guarded_calls_max = 256;
constexpr auto guarded_depth_max = 4;

struct guarded_setting {
  std::string_view name;
  /// The only harmless value. None: no assignment is harmless.
  std::optional<std::string_view> value{};
  bool is_ignored = false;
};

// The global values in preconditions.cpp are guarded, too.
constexpr auto guarded_settings = std::to_array<guarded_setting>({
  {"sql_log_bin", "1", true},
  {"gtid_purged", {}, true},
  {"gtid_slave_pos", {}, true},
  {"binlog_format", "ROW"},
  {"binlog_row_image", "FULL"},
  {"binlog_row_value_options", ""},
  {"skip_replication", "0"},
  {"gtid_next", "AUTOMATIC"},
  {"gtid_binlog_state"},
  {"gtid_domain_id"},
  {"gtid_seq_no"},
  {"server_id"},
  {"sql_replica_skip_counter", "0"},
  {"sql_slave_skip_counter", "0"},
  {"rpl_semi_sync_master_enabled", "1"},
  {"rpl_semi_sync_source_enabled", "1"},
});

std::optional<guarded_setting> find_guarded(std::string_view name, bool is_global) {
  for (const auto& x : guarded_settings)
    if (is_same_sql_column(x.name, name))
      return x;
  if (is_global)
    for (const auto dialect : {sql_dialect::mariadb, sql_dialect::mysql})
      for (const auto& x : preconditions(dialect))
        if (is_same_sql_column(x.name, name))
          return guarded_setting{x.name, x.value};
  return std::nullopt;
}

bool is_any_of(const lexeme& x, std::initializer_list<std::string_view> words) {
  return std::ranges::any_of(words, [&x](std::string_view word) { return x.is(word); });
}

bool is_global_scope(std::string_view x) {
  const auto id = sql_id(x);
  return id == sql_id("global") || id == sql_id("persist")
         || id == sql_id("persist_only");
}

/// The value of a literal, as far as it decides where words begin and end.
std::string code_in_literal(const lexeme& x, bool has_escapes) {
  auto result = std::string{};
  for (std::size_t i = 0; i < x.inner.size(); ++i) {
    const auto is_escape = has_escapes && x.inner[i] == '\\';
    if ((is_escape || x.inner[i] == x.raw.front()) && i + 1 < x.inner.size())
      ++i;
    const auto next = x.inner[i];
    result += is_escape && (next == 'n' || next == 'r' || next == 't') ? '\n' : next;
  }
  return result;
}

/// Reads from one `;` to the next. Without a parser, the end of a stored program is unknown. So all
/// that follows its beginning is treated in a way that suits both programs and plain statements.
class guard_reader {
public:
  guard_reader(std::string_view text, const guard_context& in, int depth)
      : text_{text}, in_{in}, depth_{depth}, words_{text, in.syntax}, next_{
                                                                        words_.next()} {
    advance();
  }

  guard_verdict read() {
    for (; word_.what != lexeme::kind::end && !result_.refusal; advance()) {
      read_statement();
      while (!is_at_end())
        advance();
      is_first_ = std::exchange(continues_, false) && is_first_;
    }
    if (result_.text)
      result_.text->append(text_.substr(copied_));
    if (in_.is_in_program && has_dynamic_ && !result_.refusal)
      result_.refusal = std::move(of_literal_);
    if (
      in_.is_in_program
      && has_dynamic_) // It may restore what a computed text has changed.
      result_.sets_log_bin = false;
    result_.is_in_program = in_.is_in_program;
    return std::move(result_);
  }

private:
  struct assignment {
    std::string_view scope{}; ///< A keyword, which also applies to those that follow.
    std::string_view name{};  ///< Empty unless it may be a system variable.
    bool is_global = false;
    bool is_bare = false; ///< It has neither a scope nor `@@`.
  };

  void advance() {
    if (
      in_.is_in_program && word_.is_name() && (next_.is_name() || next_.is(","))
      && is_any_of(last_, {"declare", "(", ",", "in", "out", "inout"}))
      if (const auto rule = find_guarded(word_.inner, false))
        locals_.insert(rule->name);
    if (
      word_.what == lexeme::kind::text && in_.is_in_program && !is_in_rows_
      && !of_literal_)
      of_literal_ = judge_inner(code_in_literal(word_, in_.syntax.has_escapes)).refusal;
    last_ = std::exchange(word_, std::exchange(next_, words_.next()));
  }

  [[nodiscard]] bool is_at_end() const {
    return word_.what == lexeme::kind::end || word_.is(";");
  }

  [[nodiscard]] guard_verdict judge_inner(std::string_view text) const {
    if (
      depth_ >= guarded_depth_max
      || !is_any_of(
        lexer{text, in_.syntax}.next(), {"set", "call", "reset", "begin", "if"}))
      return {};
    return guard_reader{
      text,
      {in_.syntax, text_origin::fixed, in_.is_in_program, in_.is_supervised},
      depth_ + 1}
      .read();
  }

  void refuse(std::string_view what) {
    result_.refusal = sql_refusal(
      fmt::format("With this use of {}, the servers could get different data", what),
      what.starts_with("gtid") || what == "server_id"
        ? "Leave it out, as mysqlbinlog does with --skip-gtids"
        : "Leave it out, so that each write reaches all servers as rows");
  }

  void read_statement() {
    is_in_rows_ = false;
    if (word_.is("use"))
      database_ = next_.inner;
    if (word_.is("reset") && is_any_of(next_, {"master", "binary"}))
      return refuse("RESET");
    const auto defines = is_any_of(word_, {"create", "alter"});
    if (
      is_any_of(word_, {"case", "declare", "for", "if", "loop", "repeat", "while"})
      || next_.is(":") || (word_.is("begin") && next_.is("not")))
      in_.is_in_program = true;
    for (; defines && !is_at_end() && !is_any_of(word_, {"table", "view", "index"});
         advance())
      if (is_any_of(word_, {"procedure", "function", "trigger", "event", "package"})) {
        in_.is_in_program = true;
        break;
      }
    while (!is_at_end() && !read_verb() && in_.is_in_program)
      advance();
  }

  /// Returns false if no statement that matters begins at this word.
  bool read_verb() {
    if (last_.is("."))
      return false;
    if (word_.is("set") && !next_.is("(") && !is_any_of(last_, {"character", "char"})) {
      read_set();
    } else if (word_.is("call")) {
      read_call();
    } else if (
      word_.is("prepare")
      || (word_.is("execute") && next_.is("immediate") && !in_.syntax.is_mysql)) {
      read_dynamic();
    } else { // The SET of these statements assigns columns.
      is_in_rows_ = is_any_of(word_, {"insert", "load", "replace", "update"})
                    && (word_.is("update") || !next_.is("("))
                    && !is_any_of(last_, {"after", "before", "or"});
      return is_in_rows_;
    }
    return true;
  }

  void add_call(table_name x) {
    if (x.database.empty())
      x.database = database_;
    if (result_.calls.size() < guarded_calls_max && !has_element(result_.calls, x))
      result_.calls.push_back(std::move(x));
  }

  void read_call() {
    advance();
    const auto first = std::string{word_.inner};
    if (!next_.is("."))
      return add_call({{}, first});
    advance();
    add_call({first, std::string{next_.inner}});
  }

  void read_dynamic() {
    for (auto count = word_.is("prepare") ? 3 : 2; count > 0 && !is_at_end(); --count)
      advance();
    has_dynamic_ = true;
    const auto first = word_;
    skip_expression("using");
    if (word_.raw.data() == first.raw.data())
      return;
    if (first.what == lexeme::kind::text && last_.raw.data() == first.raw.data()) {
      auto inner = judge_inner(code_in_literal(first, in_.syntax.has_escapes));
      result_.refusal = std::move(inner.refusal);
      result_.sets_log_bin = result_.sets_log_bin || inner.sets_log_bin;
      for (auto& x : inner.calls)
        add_call(std::move(x));
    } else if (!in_.is_in_program && is_first_) {
      result_.computed = {first.raw.begin(), last_.raw.end()};
    } else if (!in_.is_in_program) {
      result_.computes_later = true;
    }
  }

  /// Goes to the next `,` or `end` outside of brackets. Returns whether there was a parameter.
  bool skip_expression(std::string_view end, bool erases = false) {
    auto has_parameter = false;
    for (auto depth = 0; !is_at_end() && (depth > 0 || !is_any_of(word_, {",", end}));
         advance()) {
      depth += word_.is("(") ? 1 : word_.is(")") ? -1 : 0;
      has_parameter = has_parameter || word_.is("?");
      if (erases)
        replace(word_, {});
    }
    return has_parameter;
  }

  void read_set() {
    const auto keyword = word_;
    advance();
    const auto is_temporary = word_.is("statement") && next_.is_name();
    if (is_temporary)
      advance();
    scope_ = erased_scope_ = {};
    for (auto is_first = true;; is_first = false, advance()) {
      read_assignment(is_first ? &keyword : nullptr, is_temporary);
      skip_expression(is_temporary ? "for" : ",");
      if (result_.refusal || !word_.is(","))
        break;
    }
    if (word_.is("for") && !result_.refusal) {
      // The next round of `read` takes the statement, so that nesting needs no stack.
      word_.id = sql_id(";");
      continues_ = true;
    }
  }

  /// Goes to the value, and keeps the words before it in `target_`.
  assignment read_target() {
    const auto take = [this] {
      target_.push_back(word_);
      advance();
      return last_.inner;
    };
    auto result = assignment{};
    target_.clear();
    if (
      next_.is_name()
      && is_any_of(word_, {"global", "local", "persist", "persist_only", "session"}))
      scope_ = result.scope = take();
    const auto is_system = word_.what == lexeme::kind::system;
    if (!is_system && !word_.is_name())
      return result;
    result.is_bare = !is_system && result.scope.empty();
    result.is_global = is_global_scope(
      is_system ? word_.raw.substr(2, word_.raw.find('.') - 2) : scope_);
    auto name = take();
    if (is_system && word_.is(".")) // Blanks may surround the dot behind a scope.
      take();
    if (is_system && (word_.is_name() || word_.what == lexeme::kind::text))
      name = take();
    if (word_.is(":"))
      take();
    if (word_.is("=")) {
      take();
      result.name = name;
    }
    return result;
  }

  [[nodiscard]] bool is_local(std::string_view name) const {
    // Many programs have a parameter `server_id`, and a part of a text does not show it.
    const auto is_part = depth_ > 0 || in_.origin == text_origin::streamed;
    return in_.is_in_program
           && (locals_.contains(name) || (is_part && name == "server_id"));
  }

  /// @param keyword the SET, if this is its first assignment.
  void read_assignment(const lexeme* keyword, bool is_temporary) {
    const auto x = read_target();
    const auto rule = find_guarded(x.name, x.is_global && in_.is_supervised);
    const auto is_literal
      = (word_.is_name() || word_.what == lexeme::kind::text
         || word_.what == lexeme::kind::number)
        && (next_.what == lexeme::kind::end || is_any_of(next_, {",", ";", "for"}));
    const auto is_variable = !rule || (x.is_bare && is_local(rule->name));
    const auto is_log_bin = !is_variable && rule->name == "sql_log_bin";
    // The server would report it, which must mean that a program has computed the statement.
    const auto is_dropped = is_log_bin && in_.is_in_program && !is_temporary
                            && in_.origin != text_origin::fixed;
    const auto has_harmless_value
      = rule && is_literal
        && (word_.is("default") ? !x.is_global && !rule->is_ignored
                                : rule->value && is_same_setting(word_.inner, *rule->value));
    const auto is_harmless = is_variable || (has_harmless_value && !is_dropped);
    result_.sets_log_bin = result_.sets_log_bin || (is_log_bin && is_harmless);
    if (!x.scope.empty())
      erased_scope_ = is_harmless ? std::string_view{} : x.scope;
    if (is_harmless && x.is_bare && !x.name.empty() && !erased_scope_.empty())
      replace(
        target_.front(),
        fmt::format("{} {}", std::exchange(erased_scope_, {}), target_.front().raw));
    if (is_harmless)
      return;
    if (!rule->is_ignored || is_temporary || in_.origin == text_origin::fixed)
      return refuse(rule->name);
    ignore(rule->name, keyword);
  }

  /// The server gives the warning, so that it is listed and counted as any other.
  void ignore(std::string_view name, const lexeme* keyword) {
    auto text = fmt::format("@troupe_ignored=0+'troupe ignores {}'", name);
    if (in_.is_in_program) { // A warning could start a handler.
      text = in_.origin == text_origin::streamed
               ? "@troupe=1 "
               : fmt::format("@troupe_ignores_{}=1 ", name);
    } else if (in_.origin == text_origin::streamed) {
      text = "@troupe=0+'-'";
    } else if (
      keyword != nullptr && in_.origin == text_origin::query && is_last_value()) {
      replace(*keyword, "SIGNAL ");
      text = fmt::format(
        "SQLSTATE '01000' SET MESSAGE_TEXT='troupe ignores {}, so that all servers get the same "
        "writes'",
        name);
    }
    // Word by word, because the marks of versioned comments have to stay.
    for (const auto& x : target_)
      replace(x, std::exchange(text, {}));
    if (skip_expression(",", true))
      refuse(name);
  }

  [[nodiscard]] bool is_last_value() const {
    auto ahead = words_;
    auto x = next_;
    while (x.what != lexeme::kind::end && !is_any_of(x, {",", ";"}))
      x = ahead.next();
    return !x.is(",");
  }

  /// @pre no later word has been replaced.
  void replace(const lexeme& x, std::string_view by) {
    const auto at = static_cast<std::size_t>(x.raw.data() - text_.data());
    auto& out = result_.text ? *result_.text : result_.text.emplace();
    out.append(text_.substr(copied_, at - copied_)).append(by);
    copied_ = at + x.raw.size();
  }

  std::string_view text_;
  guard_context in_;
  int depth_;
  lexer words_;
  lexeme next_;
  lexeme word_;
  lexeme last_;
  guard_verdict result_;
  std::size_t copied_ = 0;    // Up to here, `text_` is in the result.
  std::string_view database_; // From the last USE.
  std::vector<lexeme> target_;
  std::set<std::string_view> locals_; // Guarded names that a program has declared.
  std::string_view scope_;
  std::string_view erased_scope_;       // The next bare name needs this keyword.
  std::optional<sql_error> of_literal_; // Applies if a program executes texts.
  bool is_first_ = true;
  bool continues_ = false;  // The next statement belongs to a SET STATEMENT.
  bool is_in_rows_ = false; // The literals of this statement are data.

  bool has_dynamic_ = false;
};

} // namespace

guard_verdict guard_sql(std::string_view text, const guard_context& in) {
  return guard_reader{text, in, 0}.read();
}

bool needs_single_steps(std::string_view text, const sql::syntax& syntax) {
  return text.find(';') < text.size() - 1 && guard_sql(text, {syntax}).computes_later;
}

std::optional<sql_error>
guard_report(std::string_view name, std::string_view value, bool is_unforeseen) {
  // Other values may be the defaults of servers that troupe does not supervise.
  const auto diverges = (name == "sql_log_bin" && (value == "OFF" || is_unforeseen))
                        || (name == "skip_replication" && value == "ON")
                        || (name == "binlog_format" && value == "STATEMENT");
  if (!diverges)
    return std::nullopt;
  return sql_refusal(
    fmt::format(
      "A stored program has set {}, so the slaves may lack what it has written since",
      name),
    "Compare the servers, change the program, and connect again");
}

} // namespace troupe::sql
