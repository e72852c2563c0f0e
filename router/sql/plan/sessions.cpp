// Transactions, SET, USE and rights.
#include "actors/base/text.hpp"
#include "router/sql/plan/statements.hpp"
#include "router/sql/protocol/vocabulary.hpp"

#include <fmt/format.h>

namespace troupe::sql::planning {

namespace {

/// A server answers with a syntax error.
plan malformed_plan() { return {}; }

plan plan_savepoint(const plan_input& in, plan::kind what, std::size_t i) {
  if (!in.words.is_word(i) || i + 1 != in.words.size())
    return malformed_plan();
  if (equals_ignoring_case(in.words.name(i), own_savepoint))
    return refused_plan("troupe needs this savepoint itself", "Choose another name");
  return {.what = what, .name = lower_case(in.words.name(i))};
}

plan plan_start(const plan_input& in) {
  const auto& words = in.words;
  auto result = plan{.what = plan::kind::begin, .commits = true};
  auto may_write = false;
  for (const auto x : words.split({in.first + 2, words.size()})) {
    const auto is_access = x.size() == 2 && words.is(x.first, "read");
    if (is_access && words.is(x.first + 1, "only"))
      result.is_read_only = true;
    else if (is_access && words.is(x.first + 1, "write"))
      may_write = true;
    else if (
      x.size() == 3 && words.is(x.first, "with") && words.is(x.first + 1, "consistent")
      && words.is(x.first + 2, "snapshot"))
      result.takes_snapshot = true;
    else
      return malformed_plan();
  }
  return may_write && result.is_read_only ? malformed_plan() : result;
}

/// COMMIT and ROLLBACK
plan plan_end(const plan_input& in) {
  const auto& words = in.words;
  auto i = in.first + 1;
  const auto take = [&](keyword x) { return words.is(i, x) && ++i > 0; };
  const auto is_commit = words.is(in.first, "commit");
  take("work");
  if (!is_commit && take("to")) {
    if (i + 1 < words.size())
      take("savepoint");
    return plan_savepoint(in, plan::kind::rollback_to_savepoint, i);
  }
  const auto completion = in.context.settings.get("completion_type");
  auto chains = completion == "CHAIN";
  auto releases = completion == "RELEASE";
  if (take("and")) {
    chains = !take("no");
    if (!take("chain"))
      return malformed_plan();
  }
  if (words.is(i, "release") || words.is(i + 1, "release")) {
    releases = !take("no");
    take("release");
  }
  if (i != words.size())
    return malformed_plan();
  if (releases)
    return refused_plan(
      "troupe cannot end a transaction with RELEASE on a port for all groups",
      "End it with NO RELEASE, and close the connection");
  return {
    .what = is_commit ? plan::kind::commit : plan::kind::rollback, .chains = chains};
}

plan plan_set_statement(const plan_input& in) {
  const auto& words = in.words;
  const auto before = words.find({in.first, words.size()}, {"for"});
  auto changes_meaning = false;
  for (auto i = in.first; i < before; ++i) {
    if (words.is(i, {"select", "table"}))
      return plan_unread(in);
    const auto name = lower_case(words.name(i));
    changes_meaning = changes_meaning || name == "sql_mode" || name == "insert_id"
                      || name == "timestamp" || name == "sql_select_limit";
  }
  if (in.first > 0 || before == words.size())
    return plan_unread(in);
  auto inner = in;
  inner.first = before + 1;
  auto result = plan_statement(inner);
  using enum plan::kind;
  const auto is_routed = !result.tables.empty() && result.what != lock_tables;
  if (
    result.what == plain || result.what == refused || result.what == accounts
    || (is_routed && !changes_meaning))
    return result;
  return refused_plan(
    "troupe cannot route this statement within SET STATEMENT",
    "Set the variables for the session");
}

bool is_transactions_variable(const token_list& words, std::size_t i) {
  return words[i].what == lexeme::kind::variable
         && equals_ignoring_case(words.name(i), "troupe_transactions");
}

plan plan_set_transactions(const plan_input& in) {
  const auto& words = in.words;
  const auto last = words.size() - 1;
  const auto is_alone = is_transactions_variable(words, in.first + 1)
                        && words.is(last - 1, "=")
                        && last == in.first + (words.is(in.first + 2, ":") ? 4 : 3);
  const auto value = words.is_text(last) ? lower_case(words.name(last)) : std::string{};
  if (
    is_alone && words.is_sound()
    && (words.is(last, "null") || value == "one" || value == "several"))
    return {.what = plan::kind::set_transactions, .name = value};
  return refused_plan(
    "@troupe_transactions can only be set alone, and only to one of three literals",
    "Use SET @troupe_transactions = 'several', 'one' or NULL");
}

/// A server sees SET TRANSACTION only with the next statement, so its syntax is checked here.
plan plan_next_transaction(const plan_input& in) {
  const auto& words = in.words;
  auto levels = std::size_t{0};
  auto modes = std::size_t{0};
  const auto all = words.split({in.first + 2, words.size()});
  for (const auto x : all) {
    auto text = std::string{};
    for (auto i = x.first; i < x.end; ++i)
      text.append(i > x.first ? " " : "").append(lower_case(words.raw(i)));
    modes += text == "read only" || text == "read write" ? 1 : 0;
    for (const auto* level :
         {"read uncommitted", "read committed", "repeatable read", "serializable"})
      levels += text == fmt::format("isolation level {}", level) ? 1 : 0;
  }
  if (all.empty() || levels > 1 || modes > 1 || levels + modes < all.size())
    return malformed_plan();
  return {.what = plan::kind::next_transaction};
}

/// The same for `SET @@tx_isolation = value` and the like, in lower case.
plan plan_next_setting(std::string_view name, std::string_view value) {
  const auto values = std::string_view{
    name.ends_with("only")
      ? " default 0 1 on off true false "
      : " default 0 1 2 3 read-uncommitted read-committed repeatable-read serializable "};
  if (
    value.find(' ') == value.npos
    && values.find(fmt::format(" {} ", value)) != values.npos)
    return {.what = plan::kind::next_transaction};
  return {
    .what = plan::kind::refused,
    .why = {
      1231, "42000",
      fmt::format("Variable '{}' can't be set to the value of '{:.64}'", name, value)}};
}

/// Notes what an assignment of a SET means for the other groups.
void look_at_assignment(const plan_input& in, range x, sql::plan& plan) {
  const auto& words = in.words;
  const auto name = words.find(x, {"=", ":"}) - 1;
  const auto scope = lower_case(words.raw({x.first, name + 1}));
  const auto has_scope
    = [&scope](const char* word) { return has_substring(scope, word); };
  if (
    words[name].what == lexeme::kind::variable || has_scope("global")
    || has_scope("persist"))
    return;
  const auto is_simple = words.is(x.end - 2, "=") && x.end <= name + 4
                         && words[x.end - 1].what != lexeme::kind::variable;
  const auto value = is_simple ? lower_case(words.name(x.end - 1)) : std::string{};
  const auto is_alone = is_simple && x == range{1, words.size()};
  switch (sql_id(words.name(name))) {
    case sql_id("autocommit"):
      // Another assignment could fail, and then a server does not commit.
      if (
        is_alone
        && (value == "on" || (!words.is_text(x.end - 1) && (value == "1" || words.is(x.end - 1, "true"))))
        && (name == 1 || (name == 2 && words.is(1, {"session", "local"}))))
        plan.enables_autocommit = true;
      else if (value != "0" && value != "off" && value != "false")
        plan.may_end = true;
      break;
    case sql_id("insert_id"):
      plan.sets_insert_id = true;
      break;
    case sql_id("identity"):
    case sql_id("last_insert_id"):
      plan.asks_insert_id = true;
      break;
    case sql_id("transaction_isolation"):
    case sql_id("transaction_read_only"):
    case sql_id("tx_isolation"):
    case sql_id("tx_read_only"):
      if (!scope.starts_with("@@") || has_scope(".") || in.map.sharded.empty())
        break;
      plan = is_alone && value != "?" && words[x.end - 1].what != lexeme::kind::system
               ? plan_next_setting(lower_case(words.name(name)), value)
               : refused_plan(
                 "This sets the next transaction of only one group",
                 "Use SET TRANSACTION, or SET SESSION");
      break;
    default:
      break;
  }
}

/// In a GRANT for a whole database, `\_` stands for `_`.
std::string granted_database(std::string_view pattern) {
  auto result = std::string{};
  for (std::size_t i = 0; i < pattern.size(); ++i)
    result += pattern[i] == '\\' && i + 1 < pattern.size() ? pattern[++i] : pattern[i];
  return result;
}

} // namespace

plan plan_transaction(const plan_input& in) {
  const auto& words = in.words;
  const auto i = in.first;
  if (words.is(i, "begin") && i + 1 < words.size() && !words.is(i + 1, "work"))
    return plan_compound(in);
  if (!words.is_sound())
    return plan_unread(in);
  switch (words[i].id) {
    case sql_id("begin"):
      return i + 2 < words.size() ? malformed_plan()
                                  : plan{.what = plan::kind::begin, .commits = true};
    case sql_id("start"):
      return words.is(i + 1, "transaction") ? plan_start(in) : plan{.may_end = true};
    case sql_id("savepoint"):
      return plan_savepoint(in, plan::kind::savepoint, i + 1);
    case sql_id("release"):
      return words.is(i + 1, "savepoint")
               ? plan_savepoint(in, plan::kind::release_savepoint, i + 2)
               : malformed_plan();
    case sql_id("xa"):
      if (in.map.find(in.context.database) && !words.is(i + 1, "recover"))
        return refused_plan(
          "A sharded database has no XA transactions", "Use BEGIN and COMMIT");
      return {.may_end = true};
    default:
      return plan_end(in);
  }
}

plan plan_set(const plan_input& in) {
  const auto& words = in.words;
  const auto i = in.first + 1;
  if (words.is(i, "statement"))
    return plan_set_statement(in);
  for (const auto x : words.split({i, words.size()}))
    if (is_transactions_variable(words, x.first))
      return plan_set_transactions(in);
  auto result = plan_expressions(in, i);
  if (result.what == plan::kind::refused || !words.is_sound())
    return result;
  if (words.is(i, "transaction"))
    return plan_next_transaction(in);
  if (words.is(i, "role"))
    return {.what = plan::kind::set_role};
  if (words.is(i, "password") || (words.is(i, "default") && words.is(i + 1, "role")))
    return {.what = plan::kind::accounts, .commits = true};
  for (const auto x : words.split({i, words.size()}))
    look_at_assignment(in, x, result);
  return result;
}

plan plan_use(const plan_input& in) {
  const auto i = in.first + 1;
  if (!in.words.is_word(i) || i + 1 != in.words.size() || !in.words.is_sound())
    return plan_unread(in);
  return {.what = plan::kind::use, .name = std::string{in.words.name(i)}};
}

plan plan_grant(const plan_input& in) {
  const auto& words = in.words;
  if (!words.is_sound())
    return plan_unread(in);
  auto result = plan{.what = plan::kind::accounts, .commits = true};
  const auto on = words.find({in.first, words.size()}, {"on"});
  if (on == words.size() || words.is(on - 1, "proxy"))
    return result;
  const auto end = words.find({on, words.size()}, {"to", "from"});
  if (!words.is(end - 2, "."))
    result.name = in.context.database;
  else if (words.is_word(end - 3))
    result.name = words.is(end - 1, "*") ? granted_database(words.name(end - 3))
                                         : std::string{words.name(end - 3)};
  if (is_sql_server_database(result.name))
    result.name.clear();
  return result;
}

} // namespace troupe::sql::planning
