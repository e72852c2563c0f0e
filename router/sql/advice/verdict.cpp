#include "router/sql/advice/verdict.hpp"

#include "router/sql/protocol/failures.hpp"
#include "router/sql/relay/parameters.hpp"

#include <optional>
#include <vector>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

using plan_kind = plan::kind;

verdict_kind verdict_of(const plan& x) {
  switch (x.what) {
    case plan_kind::one:
    case plan_kind::append:
    case plan_kind::write:
    case plan_kind::copies:
    case plan_kind::each:
    case plan_kind::lock_tables:
      return x.pieces.size() > 1 ? verdict_kind::all_slots : verdict_kind::one_slot;
    case plan_kind::merge:
      return verdict_kind::merged;
    case plan_kind::define:
      return verdict_kind::job;
    default:
      return x.in_any_slot ? verdict_kind::one_slot : verdict_kind::unchanged;
  }
}

/// The last sentence of a refusal is its remedy.
void blame(judgement& x, verdict_kind verdict, const sql_error& why) {
  const auto end = why.text.rfind(". ");
  x.verdict = verdict;
  x.reason = why.text.substr(0, end);
  x.remedy = end == std::string::npos ? "" : why.text.substr(end + 2);
}

std::optional<sql_error> check_one_group(const plan& x, const advice_basis& basis) {
  for (const auto& other : x.databases)
    if (basis.group_of(other) != basis.group_of(x.databases.front()))
      return sql_refusal(
        fmt::format(
          "The databases '{}' and '{}' are in different groups", x.databases.front(),
          other),
        "Use one in each statement, or bring them together with 'sql move'");
  return std::nullopt;
}

bool has_id_as_key(const plan& x, const advice_basis& basis) {
  const auto* table = basis.map.find(x.name, x.tables.front());
  return table != nullptr && table->what == table_layout::kind::split
         && table->column(table->key) == table->id_column();
}

/// The value that a SET gives to the session's `autocommit`.
std::optional<bool> autocommit_in(std::string_view text, const sql::syntax& syntax) {
  auto words = lexer{text, syntax};
  auto before = words.next();
  auto result = std::optional<bool>{};
  if (!before.is("set"))
    return result;
  for (auto x = words.next(); x.what != lexeme::kind::end;
       before = std::exchange(x, words.next())) {
    const auto is_global
      = before.is("global") || sql_id(x.raw.substr(0, 8)) == sql_id("@@global");
    if (
      sql_id(x.inner) != sql_id("autocommit") || x.what == lexeme::kind::variable
      || is_global)
      continue;
    auto rest = words;
    auto value = rest.next();
    if (value.is(":"))
      value = rest.next();
    if (!value.is("="))
      continue;
    const auto id = sql_id(rest.next().inner);
    result = id != sql_id("0") && id != sql_id("off") && id != sql_id("false");
  }
  return result;
}

} // namespace

std::string_view advice_basis::group_of(std::string_view schema) const {
  const auto group = map.group_of(schema);
  return group.empty() ? map.group_of(database) : group;
}

judgement client_model::judge(
  std::string_view text, bool is_whole, const advice_basis& basis) const {
  auto context = plan_context{
    .map = &basis.map,
    .database = database_,
    .syntax = basis.syntax,
    .merge_bytes_max = basis.merge_bytes_max,
    .takes_many = true,
    .is_whole = is_whole,
    .has_parameters = true,
    .insert_id = 1};
  auto result = judgement{plan_sql(text, context)};
  if (result.plan.what == plan_kind::needs_ids) {
    context.first_id = result.plan.highest_id + 1;
    result = {.plan = plan_sql(text, context), .fills_ids = true};
  }
  result.verdict = verdict_of(result.plan);
  if (result.plan.what == plan_kind::refused)
    blame(result, verdict_kind::refused, result.plan.why);
  else if (result.plan.what == plan_kind::plain)
    if (const auto why = check_one_group(result.plan, basis))
      blame(result, verdict_kind::refused, *why);
  return result;
}

judgement
client_model::execute(std::string_view text, bool is_whole, const advice_basis& basis) {
  auto result = judge(text, is_whole, basis);
  follow(result.plan, text.substr(0, result.plan.length), basis.syntax);
  if (result.plan.writes && result.verdict < verdict_kind::job)
    note_writes(result, basis);
  if (is_autocommit_ && !transaction_.has_begun())
    transaction_.end();
  return result;
}

judgement client_model::prepare(std::string_view text, const advice_basis& basis) const {
  auto result = judgement{};
  if (const auto why = check_sql_parameters(text, basis.syntax))
    if (judge(text, true, basis).plan.what != plan_kind::plain)
      blame(result, verdict_kind::refused, *why);
  return result;
}

void client_model::follow(
  const plan& x, std::string_view text, const sql::syntax& syntax) {
  if (x.what == plan_kind::use) {
    database_ = x.name;
  } else if (x.what == plan_kind::begin) {
    transaction_.end();
    transaction_.begin("BEGIN", x.is_read_only);
  } else if (x.what == plan_kind::commit || x.what == plan_kind::rollback) {
    transaction_.end(x.chains);
  } else if (
    x.commits || x.what == plan_kind::define || x.what == plan_kind::lock_tables) {
    transaction_.end();
  } else if (const auto value = autocommit_in(text, syntax)) {
    if (*value && !is_autocommit_)
      transaction_.end();
    is_autocommit_ = *value;
  }
}

void client_model::note_writes(judgement& x, const advice_basis& basis) {
  auto targets = std::vector<sql_access>{};
  // A slot counts as a group of its own: the verdict must hold for other keys, and after moves.
  const auto is_slot = [&basis](std::string_view schema) {
    return !basis.map.database_of(schema).empty();
  };
  const auto add = [&](std::string_view schema) {
    targets.push_back(
      {sql_access::kind::write, schema,
       is_slot(schema) ? schema : basis.group_of(schema)});
  };
  if (x.plan.what == plan_kind::copies)
    add(x.plan.name);
  else if (x.plan.what == plan_kind::plain && !x.plan.databases.empty())
    add(x.plan.databases.front());
  else if (x.plan.what != plan_kind::lock_tables && !x.plan.is_by_id)
    for (const auto& piece : x.plan.pieces)
      add(piece.schema);
  // The id in a log is not the one of the plan. The next write to a slot is taken to use it.
  const auto makes_key
    = x.fills_ids && targets.size() == 1 && has_id_as_key(x.plan, basis);
  const auto new_key = std::to_string(new_keys_ += makes_key ? 1 : 0);
  if (makes_key)
    targets.front().group = new_key;
  else if (has_only_new_key_ && !targets.empty() && is_slot(targets.front().schema))
    transaction_.end(transaction_.has_begun());
  const auto is_allowed = !transaction_.check(targets);
  has_only_new_key_ = makes_key && is_allowed;
  if (is_allowed && !targets.empty())
    transaction_.note(targets.front());
  if (is_allowed)
    return;
  x.verdict = verdict_kind::several;
  x.reason = targets.size() > 1
               ? "The statement writes to several slots"
               : "Its transaction has written to another slot, table or group before";
  x.remedy = fmt::format(
    R"({}, or set sql.transactions = "several")",
    targets.size() > 1 ? "Write the rows of one key in each statement"
                       : "Commit before it");
}

std::string_view plan_in_words(const plan& x) {
  switch (x.what) {
    case plan_kind::refused:
      return "troupe refuses the statement";
    case plan_kind::plain:
      return x.in_any_slot ? "One copy of the global tables answers"
                           : "The statement goes unchanged to one group";
    case plan_kind::one:
      return "One schema executes the statement";
    case plan_kind::append:
      return "Each slot executes the query, and their rows follow each other";
    case plan_kind::merge:
      return "Each slot executes a partial query, and a server merges their rows";
    case plan_kind::write:
      return "Each slot executes its part of the write, and all take effect or none";
    case plan_kind::copies:
      return "One transaction writes to all copies of the global table";
    case plan_kind::each:
      return "Each schema executes the statement, without a transaction";
    case plan_kind::lock_tables:
      return "The tables are locked in each of their schemas";
    case plan_kind::define:
      return "A job tries the statement on empty tables, and then takes it to each schema";
    case plan_kind::use:
      return "The session gets another current database";
    case plan_kind::create_database:
    case plan_kind::drop_database:
      return "The statement goes to the group of the database, and the map follows";
    case plan_kind::show_databases:
      return "All groups answer, without the schemas of slots";
    case plan_kind::accounts:
      return "All groups execute the statement";
    default:
      return "The statement applies in each group that the session uses";
  }
}

} // namespace troupe::sql
