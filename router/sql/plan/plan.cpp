#include "router/sql/plan/plan.hpp"

#include "actors/base/text.hpp"
#include "router/sql/plan/rows.hpp"
#include "router/sql/plan/statements.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace troupe::sql::planning {

namespace {

plan plan_query(const plan_input& in) {
  const auto query = parse_query(in.names(), {in.first, in.words.size()});
  return query ? plan_rows(in, *query) : plan_unread(in);
}

/// Why the words may not be those that a server sees. Empty if they are.
std::string_view find_doubt(const plan_input& in) {
  if (in.has_mode("ORACLE") || in.has_mode("MSSQL"))
    return "in the sql_mode ORACLE or MSSQL";
  if (
    in.words.syntax().charset != sql::syntax::pairs::none
    || is_utf8(in.context.settings.get("character_set_client")))
    return {};
  // Some character sets have a blank there.
  for (std::size_t i = 0; i < in.words.size(); ++i)
    if (in.words[i].what != lexeme::kind::quoted && !in.words.is_text(i))
      if (in.words.raw(i).find_first_of("\xa0\xff") != std::string_view::npos)
        return "with a non-breaking space outside of quotes";
  return {};
}

/// Looks at the bytes, and not at the words.
bool has_name_of_map(const plan_input& in) {
  const auto text = lower_case(in.words.text());
  const auto has
    = [&text](const auto& x) { return text.find(lower_case(x.first)) != text.npos; };
  return std::ranges::any_of(in.map.sharded, [&](const auto& x) {
    return (x.first == in.context.database || has(x))
           && std::ranges::any_of(x.second.tables, has);
  });
}

/// A schema of a sharded database that the statement names. Empty if there is none.
std::string_view find_own_schema(const plan_input& in, const sql::plan& plan) {
  const auto is_own
    = [&in](std::string_view x) { return !in.map.database_of(x).empty(); };
  // Before a dot, any other name may be an alias.
  const auto is_schema = [&is_own](std::string_view x) {
    const auto last = x.substr(x.rfind('_') + 1);
    return is_own(x)
           && (last == "try" || last.find_first_not_of("t0123456789") == last.npos);
  };
  const auto& words = in.words;
  for (std::size_t i = 1; i < words.size(); ++i)
    if (words.is(i, ".") && words.is_word(i - 1) && !words.is(i - 2, "."))
      if (is_schema(words.name(i - 1)))
        return words.name(i - 1);
  using enum sql::plan::kind;
  const auto has_name = plan.what == use || plan.what == create_database
                        || plan.what == drop_database || plan.what == accounts;
  if (has_name && is_own(plan.name))
    return plan.name;
  const auto found = std::ranges::find_if(plan.databases, is_own);
  return found == plan.databases.end() ? std::string_view{} : *found;
}

void look_at_variable(const token_list& words, std::size_t i, sql::plan& plan) {
  const auto id = sql_id(words.name(i));
  if (words[i].what == lexeme::kind::system) {
    plan.asks_last
      = plan.asks_last || id == sql_id("warning_count") || id == sql_id("error_count");
    plan.asks_insert_id
      = plan.asks_insert_id || id == sql_id("last_insert_id") || id == sql_id("identity");
    return;
  }
  // An account is written `name@host`.
  const auto is_host = words.touches(i - 1) && (words.is_name(i - 1) || words.is_text(i - 1))
                       && (plan.what == sql::plan::kind::accounts || words.is(i - 2, "for")
                           || words.is(i - 2, "user") || words.is(i - 3, "definer"));
  if (!is_host && id != sql_id(reads_name) && id != sql_id("troupe_transactions"))
    plan.uses_variables = true;
}

void add_traits(const token_list& words, sql::plan& plan) {
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (words[i].what == lexeme::kind::variable || words[i].what == lexeme::kind::system)
      look_at_variable(words, i, plan);
    else if (words.is(i, {"found_rows", "row_count"}) && words.is(i + 1, "("))
      plan.asks_last = true;
    else if (words.is(i, "last_insert_id") && words.is(i + 1, "("))
      plan.asks_insert_id = true;
    // Preparing such a text does not prove that a server can parse it.
    if (plan.commits && words.is(i, "?"))
      plan.may_end = true;
  }
  plan.asks_insert_id = plan.asks_insert_id && plan.what == sql::plan::kind::plain;
}

plan plan_words(const plan_input& in) {
  const auto has_shards = !in.map.sharded.empty();
  if (const auto doubt = has_shards ? find_doubt(in) : ""; !doubt.empty())
    if (has_name_of_map(in))
      return refused_plan(
        fmt::format("troupe cannot read statements on sharded tables {}", doubt),
        "Use the ordinary syntax");
  const auto is_whole = in.context.is_whole && !in.words.is_shortened();
  auto result = is_whole ? plan_statement(in) : plan_beginning(in);
  if (const auto schema = has_shards ? find_own_schema(in, result) : ""; !schema.empty())
    result = refused_plan(
      fmt::format(
        "The name {} is reserved for the schemas of a sharded database",
        quoted_name(schema.substr(0, 64))),
      fmt::format("Use the database {}", quoted_name(in.map.database_of(schema))));
  apply_settings(in, result);
  if (result.what != plan::kind::refused)
    add_traits(in.words, result);
  return result;
}

} // namespace

plan plan_statement(const plan_input& in) {
  switch (in.words[in.first].id) {
    case sql_id("("):
    case sql_id("delete"):
    case sql_id("insert"):
    case sql_id("replace"):
    case sql_id("select"):
    case sql_id("table"):
    case sql_id("update"):
    case sql_id("values"):
    case sql_id("with"):
      return plan_query(in);
    case sql_id("begin"):
    case sql_id("commit"):
    case sql_id("release"):
    case sql_id("rollback"):
    case sql_id("savepoint"):
    case sql_id("start"):
    case sql_id("xa"):
      return plan_transaction(in);
    case sql_id("alter"):
    case sql_id("create"):
    case sql_id("drop"):
    case sql_id("rename"):
    case sql_id("truncate"):
      return plan_definition(in);
    case sql_id("analyze"):
    case sql_id("check"):
    case sql_id("checksum"):
    case sql_id("optimize"):
    case sql_id("repair"):
      return plan_maintenance(in);
    case sql_id("desc"):
    case sql_id("describe"):
    case sql_id("explain"):
      return plan_explain(in);
    case sql_id("set"):
      return plan_set(in);
    case sql_id("use"):
      return plan_use(in);
    case sql_id("show"):
      return plan_show(in);
    case sql_id("grant"):
    case sql_id("revoke"):
      return plan_grant(in);
    case sql_id("lock"):
    case sql_id("unlock"):
      return plan_lock(in);
    case sql_id("flush"):
      return plan_flush(in);
    default:
      return plan_other(in);
  }
}

} // namespace troupe::sql::planning

namespace troupe::sql {

plan plan_sql(std::string_view text, const plan_context& context) {
  using planning::plan_words;
  using planning::token_list;
  static const auto empty_map = sharding_map{};
  const auto& map = context.map ? *context.map : empty_map;
  const auto mode = context.settings.get("sql_mode");
  auto syntax = context.syntax;
  // Only MariaDB has this in the status of its answers.
  if (syntax.is_mysql && has_substring(mode, "ANSI_QUOTES"))
    syntax.has_ansi_quotes = true;
  const auto words = token_list{text, syntax, context.takes_many && context.is_whole};
  auto result = plan{};
  // Parts of a text cannot be moved into or out of a comment.
  if (
    words.has_code() && words.is_sound() && !words.is_shortened()
    && !map.sharded.empty()) {
    const auto bare = words.text_without_marks();
    result = plan_words({token_list{bare, syntax, false}, context, map, mode});
  } else {
    result = plan_words({words, context, map, mode});
  }
  result.length = words.length();
  return result;
}

} // namespace troupe::sql
