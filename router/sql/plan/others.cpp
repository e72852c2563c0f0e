// Statements that can only run unchanged, in the home schema.
#include "router/sql/plan/rows.hpp"
#include "router/sql/plan/statements.hpp"
#include "router/sql/protocol/statement.hpp"

#include <utility>

#include <fmt/format.h>

namespace troupe::sql::planning {

namespace {

/// Whether the name of a table or a routine follows this word.
bool announces_name(const token_list& words, std::size_t i) {
  if (words.is(i, "update"))
    return !words.is(i - 1, {"key", "for", "on"});
  if (words.is(i, {"into", "from"}))
    return words.is(i - 1, {"insert", "replace", "ignore", "delete"});
  return words.is(i, {"table", "call", "references", "insert", "replace"});
}

/// Finds the databases by the words around them.
plan guessed_plan(const plan_input& in) {
  const auto& words = in.words;
  auto result = plan{};
  const auto what = read_sql_statement(words.text(), words.syntax());
  for (const auto& x : what.tables)
    add_database(result, x.database.empty() ? in.context.database : x.database);
  for (auto i = in.first; i < words.size(); ++i) {
    if (const auto name = announces_name(words, i) ? in.table_at(i + 1) : std::nullopt)
      add_database(result, name->database);
    if (words.is_name(i) && words.is(i + 1, ".") && words.is(i + 3, {".", "("}))
      add_database(result, words.name(i));
  }
  result.writes = what.verb == sql::verb::write;
  result.locks = what.has(trait_locks_rows);
  // Pools test a connection with a mere comment.
  const auto is_empty = words.size() == 0 && in.context.is_whole;
  result.may_end = !what.is_within_transaction() && !is_empty;
  return result;
}

bool may_write(const token_list& words, std::size_t i) {
  if (words.is(i, {"insert", "replace", "truncate"}))
    return !words.is(i + 1, "(");
  if (words.is(i, "update"))
    return !words.is(i - 1, "for");
  return words.is(i, {"delete", "alter", "create", "drop", "rename", "load"});
}

plan refused_dynamic() {
  return refused_plan(
    "troupe cannot route the text of PREPARE or EXECUTE IMMEDIATE, which may name a sharded table",
    "Send the statement itself, or prepare it with the client's library");
}

/// The plan of the text that a server is to prepare.
plan plan_dynamic(const plan_input& in, std::size_t i, std::string_view database) {
  const auto& words = in.words;
  const auto is_literal
    = words.is_text(i) && (i + 1 == words.size() || words.is(i + 1, {"using", ";"}));
  if (!is_literal) {
    auto is_sharded
      = in.map.find(database) || (database.empty() && !in.map.sharded.empty());
    // It may be put together from parts.
    for (auto at = i; at < words.size() && !words.is(at, ";"); ++at)
      for (const auto& x : in.map.sharded)
        is_sharded = is_sharded || words.raw(at).find(x.first) != std::string_view::npos;
    return is_sharded ? refused_dynamic() : plan{.writes = true};
  }
  auto context = in.context;
  context.database = database;
  context.has_parameters = true;
  context.takes_many = false;
  // The quotes double with each level, so there are few levels.
  auto result = plan_sql(words.unescaped(i), context);
  if (
    !result.pieces.empty() || !result.tables.empty()
    || result.what == plan::kind::refused)
    return refused_dynamic();
  return {.databases = std::move(result.databases), .writes = result.writes};
}

/// Where the text of a PREPARE or an EXECUTE IMMEDIATE begins, if there is one at this word.
std::size_t dynamic_text_at(const token_list& words, std::size_t i) {
  if (words.is(i, "prepare") && words.is(i + 2, "from"))
    return i + 3;
  return words.is(i, "execute") && words.is(i + 1, "immediate") ? i + 2 : no_index;
}

plan plan_prepare(const plan_input& in) {
  const auto text = dynamic_text_at(in.words, in.first);
  auto result = text == no_index ? plan{.writes = in.words.is(in.first, "execute")}
                                 : plan_dynamic(in, text, in.context.database);
  if (auto rest = plan_expressions(in, in.first + 2); rest.what == plan::kind::refused)
    return rest;
  // EXECUTE has to find the connection that has prepared it.
  if (
    result.what == plan::kind::plain
    && (result.databases.empty() || in.words.is(in.first, "prepare")))
    add_database(result, in.context.database);
  result.writes = result.writes && in.words.is(in.first, "execute");
  result.may_end = in.words.is(in.first, "execute");
  return result;
}

plan plan_call(const plan_input& in) {
  const auto name = in.table_at(in.first + 1);
  if (!name)
    return plan_unread(in);
  auto result = plan_expressions(in, name->words.end);
  if (result.what == plan::kind::plain) {
    add_database(result, name->database);
    result.writes = result.may_end = true;
  }
  return result;
}

plan plan_direct_access(const plan_input& in) {
  const auto& words = in.words;
  const auto is_load = words.is(in.first, "load");
  const auto before
    = is_load ? words.find({in.first, words.size()}, {"table"}) : in.first;
  const auto name = in.table_at(before + 1);
  if (!name)
    return plan_unread(in);
  if (name->layout)
    return refused_plan(
      fmt::format(
        "{} cannot be used with {}", described(*name), is_load ? "LOAD" : "HANDLER"),
      is_load ? "Use INSERT" : "Use SELECT");
  auto result = plan_expressions(in, name->words.end);
  if (result.what == plan::kind::plain) {
    add_database(result, name->database);
    result.writes = is_load;
  }
  return result;
}

/// The table of an INSERT that has reached its VALUES, and has no query so far.
std::optional<named_table> table_of_values(const plan_input& in) {
  const auto& words = in.words;
  auto i = std::size_t{1};
  while (words.is(i, {"low_priority", "delayed", "high_priority", "ignore", "into"}))
    ++i;
  const auto result = in.table_at(i);
  if (!words.is(0, {"insert", "replace"}) || !result || words.hides_query())
    return std::nullopt;
  i = words.is(result->words.end, "(") ? words.after(result->words.end)
                                       : result->words.end;
  if (!words.is(i, {"values", "value"}))
    return std::nullopt;
  for (i = 0; i < words.size(); ++i)
    if (words.is(i, {"select", "table", ";"}))
      return std::nullopt;
  return result;
}

} // namespace

plan plan_unread(const plan_input& in) {
  if (const auto table = in.suspect({0, in.words.size()}))
    return refused_plan(
      fmt::format(
        "{} may be used by this statement, which troupe does not understand",
        described(*table)),
      "Check its syntax, or write it in a simpler form");
  return guessed_plan(in);
}

plan plan_expressions(const plan_input& in, std::size_t first) {
  const auto end = in.words.size();
  const auto query = parse_expressions(in.names(), {std::min(first, end), end});
  return query ? plan_rows(in, *query) : plan_unread(in);
}

std::optional<plan> check_program(const plan_input& in, std::size_t body) {
  const auto& words = in.words;
  auto database = in.context.database;
  auto writes = false;
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (in.names_sharded(i))
      database = words.name(i);
    writes = writes || (i >= body && may_write(words, i));
  }
  const auto table = in.suspect({in.first, words.size()});
  if (table && (table->is_away() || writes))
    return refused_plan(
      fmt::format(
        "{} cannot be {} by a view, a trigger, a routine, an event or a compound statement",
        described(*table), table->is_away() ? "used" : "written"),
      "Send the statements from the client");
  auto checked = std::size_t{0};
  for (auto i = body; i < words.size() && !in.map.sharded.empty(); ++i) {
    const auto text = dynamic_text_at(words, i);
    if (text == no_index)
      continue;
    if (i < checked || plan_dynamic(in, text, database).what == plan::kind::refused)
      return refused_dynamic();
    for (checked = text; checked < words.size() && !words.is(checked, ";");)
      ++checked;
  }
  return std::nullopt;
}

plan plan_compound(const plan_input& in) {
  if (auto refusal = check_program(in, in.first))
    return std::move(*refusal);
  auto result = guessed_plan(in);
  result.writes = true;
  return result;
}

plan plan_other(const plan_input& in) {
  const auto& words = in.words;
  const auto i = in.first;
  if (words.is(i, "call"))
    return plan_call(in);
  if (words.is(i, {"prepare", "execute", "deallocate"}) || words.is(i + 1, "prepare"))
    return plan_prepare(in);
  if (words.is(i, {"load", "handler"}))
    return plan_direct_access(in);
  if (
    words.is(i, {"case", "for", "if", "loop", "repeat", "while"}) || words.is(i + 1, ":"))
    return plan_compound(in);
  if (!words.is(i, {"do", "get", "kill", "signal", "resignal", "help"}))
    return plan_unread(in);
  auto result = plan_expressions(in, i + 1);
  result.asks_last = words.is(i, "get");
  return result;
}

plan plan_beginning(const plan_input& in) {
  const auto& words = in.words;
  if (const auto table = table_of_values(in); table && !table->layout) {
    auto result = plan{.writes = true};
    add_database(result, table->database);
    return result;
  }
  auto is_sharded = in.map.find(in.context.database) != nullptr;
  for (std::size_t i = 0; i < words.size() && !is_sharded; ++i)
    is_sharded = words.is_word(i) && (words.is(i + 1, ".") || words.is(i - 1, "use"))
                 && in.map.find(words.name(i));
  if (is_sharded)
    return refused_plan(
      "This statement is too long for a sharded database",
      "Send fewer rows or shorter values in one statement");
  auto result = guessed_plan(in);
  if (result.databases.empty())
    add_database(result, in.context.database);
  return result;
}

} // namespace troupe::sql::planning
