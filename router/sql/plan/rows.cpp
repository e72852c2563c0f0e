#include "router/sql/plan/rows.hpp"

#include "actors/base/containers.hpp"
#include "router/sql/plan/keys.hpp"
#include "router/sql/protocol/failures.hpp"
#include "router/sql/protocol/vocabulary.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

sql_error pieces_too_long() {
  return sql_refusal(
    "The copies of this statement for its slots would have more than 64 MiB",
    "Send fewer rows or values at a time");
}

} // namespace troupe::sql

namespace troupe::sql::planning {

namespace {

using query_kind = query::kind;

// Of a name in an error.
constexpr std::size_t shown_bytes_max = 64;

bool is_write(const planning::query& query) {
  return query.what != query_kind::select && query.what != query_kind::other;
}

template <class Is>
const named_table* find_table(const planning::query& query, Is is) {
  for (const auto& x : query.sources)
    if (x.is_table() && is(x.table))
      return &x.table;
  return nullptr;
}

range assigned_column(const token_list& words, range assignment) {
  return {assignment.first, words.find(assignment, {"=", ":"})};
}

plan plain_plan(const plan_input& in, const planning::query& query) {
  auto result = plan{.writes = is_write(query), .locks = query.has_lock};
  auto is_about_server = false;
  for (const auto& x : query.sources) {
    add_database(result, x.table.database);
    is_about_server = is_about_server || is_sql_server_database(x.table.database);
  }
  for (const auto& x : query.sequences)
    add_database(result, x.database);
  for (const auto& x : query.calls) {
    const auto is_stored = function_of(in.words[x.word].id) == function::unknown;
    result.calls_function = result.calls_function || is_stored;
    if (in.words.is(x.word - 1, "."))
      add_database(result, in.words.name(x.word - 2));
    else if (is_stored || in.words.is(x.word, {"database", "schema"}))
      add_database(result, in.context.database);
  }
  if (is_about_server)
    add_mentions(result, in.words);
  return result;
}

/// Whether an assignment of an UPDATE may change this source.
bool is_assigned(const token_list& words, range column, const table_source& x) {
  if (column.size() > 1)
    return words.name(column.end - 3) == x.alias;
  const auto name = words.name(column.first);
  return x.table.layout
         && (x.table.layout->column(name) || !is_ascii(name) || is_same_sql_column(name, "_rowid"));
}

bool is_removed(const plan_input& in, range name, const table_source& x) {
  const auto database = name.size() > 1 ? in.words.name(name.first) : x.table.database;
  return in.words.name(name.end - 1) == x.alias && database == x.table.database;
}

/// Whether the statement may change a global table.
bool writes_global(const plan_input& in, const planning::query& query) {
  if (!is_write(query))
    return false;
  if (query.what == query_kind::insert)
    return query.sources.front().table.is_global();
  if (!find_table(query, [](const named_table& x) { return !x.is_global(); }))
    return true;
  const auto assignments = in.words.split(query.assignments);
  const auto is_in_main
    = [&query](const table_source& x) { return x.block == query.main; };
  const auto is_alone = query.blocks[query.main].source_count == 1;
  return std::ranges::any_of(query.sources, [&](const table_source& x) {
    const auto assigns = [&](range each) {
      return is_assigned(in.words, assigned_column(in.words, each), x);
    };
    const auto removes = [&](range each) { return is_removed(in, each, x); };
    return x.table.is_global() && is_in_main(x)
           && (is_alone || std::ranges::any_of(assignments, assigns)
               || std::ranges::any_of(query.removed, removes));
  });
}

bool asks_for_insert_id(const token_list& words, const call& x) {
  return words.is(x.word, "last_insert_id") && words.is(x.word + 2, ")");
}

/// The relevance of a row depends on the others in its schema, but not whether it matches.
bool is_mere_match(const token_list& words, std::size_t against) {
  auto match = against - 2;
  while (words.is_name(match) || words.is(match, {",", "."}))
    --match;
  auto around = range{words.is(match, "(") ? match - 1 : match, words.after(against + 1)};
  if (words.is(around.end - 2, "expansion"))
    return false;
  while (words.is(around.first - 1, "(") && words.is(around.end, ")"))
    around = {around.first - 1, around.end + 1};
  return words.is(around.first - 1, {"where", "and", "or", "not", "on"})
         && (words[around.end].what != lexeme::kind::symbol || words.is(around.end, ")"));
}

/// Something in the statement that only the home schema's connection can execute.
std::optional<std::string>
find_obstacle(const plan_input& in, const planning::query& query) {
  const auto& words = in.words;
  if (query.has_into)
    return "INTO or PROCEDURE";
  if (!query.sequences.empty())
    return "a sequence";
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (words[i].what == lexeme::kind::variable)
      return "a user variable";
    if (words[i].what != lexeme::kind::system)
      continue;
    const auto id = sql_id(words.name(i));
    if (
      id == sql_id("identity") || id == sql_id("last_insert_id")
      || id == sql_id("insert_id") || id == sql_id("warning_count")
      || id == sql_id("error_count"))
      return std::string{words.raw(i).substr(0, shown_bytes_max)};
  }
  for (const auto& x : query.calls) {
    const auto what = function_of(words[x.word].id);
    const auto name = words.name(x.word).substr(0, shown_bytes_max);
    if (what == function::unknown)
      return fmt::format("the stored or unknown function {}", quoted_name(name));
    const auto is_checked_later = is_write(query) && words.is(x.word, "last_insert_id");
    if (
      what == function::of_session && !asks_for_insert_id(words, x) && !is_checked_later)
      return fmt::format("this call of {}()", name);
  }
  return std::nullopt;
}

bool needs_insert_id(const plan_input& in, const planning::query& query) {
  return std::ranges::any_of(
    query.calls, [&in](const call& x) { return asks_for_insert_id(in.words, x); });
}

plan plan_at_home(
  const plan_input& in, const planning::query& query, std::string_view database) {
  auto result = plain_plan(in, query);
  const auto is_other
    = [database](const named_table& x) { return !x.layout || x.database != database; };
  if (
    query.what != query_kind::select || query.has_lock || in.first > 0
    || find_table(query, is_other) || find_obstacle(in, query)
    || needs_insert_id(in, query))
    return result;
  auto edits = planning::edits{in.words};
  edits.adapt(in, query, database);
  const auto schema = slot_schema(database, 0, in.map.find(database)->slots);
  result.in_any_slot.emplace(edits.text(schema), schema, in.words.syntax());
  return result;
}

/// A refusal if not all tables are in each schema that has rows of `main`.
std::optional<plan> check_company(const planning::query& query, const named_table& main) {
  const auto* other = find_table(query, [&main](const named_table& x) {
    return !x.layout || x.database != main.database
           || x.layout->schema != main.layout->schema;
  });
  if (!other)
    return std::nullopt;
  const auto name = quoted_name(other->name.substr(0, shown_bytes_max));
  if (other->database != main.database)
    return refused_plan(
      fmt::format(
        "{} cannot be used together with {} of another database", described(main), name),
      "Use one statement for each database");
  return refused_plan(
    fmt::format(
      "{} cannot be used together with {}, which is not in the same schemas",
      described(main), name),
    "Use separate statements, or make the other table global");
}

/// Whether the condition holds only for rows with one value of the AUTO_INCREMENT column.
bool pins_id(const routing& x, range condition) {
  const auto& words = x.in.words;
  auto rest = words.without_brackets(condition);
  if (words.find(rest, {"or", "xor", "|", "between", "case"}) != rest.end)
    return false;
  while (!rest.empty()) {
    const auto end = words.find(rest, {"and"});
    const auto term = words.without_brackets({std::exchange(rest.first, end + 1), end});
    const auto last = term.end - 1;
    if (
      term.size() < 3 || !words.is(last - 1, "=")
      || !(
        words[last].what == lexeme::kind::number || words.is_text(last)
        || words.is(last, "?")))
      continue;
    const auto use = x.binding.columns().find({term.first, last - 1}, {x.query.main});
    if (use && use->column->is_id)
      return true;
  }
  return false;
}

/// A refusal if an UPDATE changes a key or an id.
/// @param only_schema gets its value for `plan`.
std::optional<plan> check_update(const routing& x, std::string& only_schema) {
  const auto& words = x.in.words;
  const auto sources = x.query.blocks[x.query.main].sources;
  auto& columns = x.binding.columns();
  for (const auto assignment : words.split(x.query.assignments)) {
    const auto target = x.target_of(assignment);
    if (!columns.spend(sources.size()))
      return refused_plan("This statement is too complex for troupe", "Divide it");
    auto is_known = false;
    for (auto i = sources.first; i < sources.end; ++i) {
      const auto& source = x.query.sources[i];
      const auto* layout = source.table.layout;
      if (!layout || source.block != x.query.main || !is_assigned(words, target, source))
        continue;
      const auto* column = layout->column(words.name(target.end - 1));
      is_known = is_known || column != nullptr;
      const auto is_key = column && source.table.is_split()
                          && is_same_sql_column(column->name, layout->key);
      if (!is_key && !(column && column->is_id))
        continue;
      const auto value = x.value_of(assignment);
      const auto same = columns.find(value, {x.query.main});
      const auto key = stored_key(x.in, value, *column);
      const auto is_pinned = is_key && key.what == planning::key::kind::value
                             && x.binding.key_of(i) == key.value;
      const auto may_be_pinned = is_key && key.what == planning::key::kind::parameter
                                 && x.binding.slots_of(i).none();
      if (
        is_pinned || may_be_pinned || (same && same->via == i && same->column == column))
        continue;
      // An ORM saves a row by its id, and assigns the key that the row has.
      if (
        !is_key || column->is_id || key.what != planning::key::kind::value
        || sources.size() > 1 || x.binding.all_slots().count() <= 1)
        return refused_change(source.table, column->name);
      only_schema = slot_schema(x.database, slot_of_key(key.value, x.slots), x.slots);
    }
    if (auto failure = is_known ? std::nullopt : x.check_unknown_target(target))
      return failure;
  }
  return std::nullopt;
}

/// The tables before FROM have to be written as those behind it.
void qualify_removed(const routing& x) {
  for (const auto name : x.query.removed) {
    const auto found
      = std::ranges::find_if(x.query.sources, [&](const table_source& each) {
          return each.block == x.query.main && is_removed(x.in, name, each);
        });
    if (found != x.query.sources.end() && (name.size() > 1 || !found->has_alias))
      x.edits.qualify(name, found->alias);
  }
}

/// Whether its ORDER BY has the id of its only table.
bool has_total_order(const routing& x, std::size_t block) {
  const auto& words = x.in.words;
  const auto& all = x.query.blocks[block];
  const auto items = words.split(all.list);
  const auto is_id = [&](range part) {
    part.end -= words.is(part.end - 1, {"asc", "desc"}) ? 1 : 0;
    const auto use = x.binding.columns().find(part, {block});
    return use && use->column->is_id && use->source == all.sources.first
           && x.binding.columns().spend(all.list.size())
           && std::ranges::none_of(items, [&](range item) {
                return is_same_sql_column(
                  words.name(words.alias_of(item)), use->column->name);
              });
  };
  return all.sources.size() == 1 && all.group.empty() && !all.is_distinct
         && std::ranges::any_of(words.split(all.order), is_id);
}

/// Something that may have different effects on equal copies.
std::optional<std::string> find_variation(const routing& x) {
  const auto& words = x.in.words;
  for (const auto& call : x.query.calls)
    if (const auto what = function_of(words[call.word].id);
        what == function::varying || what == function::ordered_aggregate)
      return fmt::format("{}()", words.raw(call.word));
  for (std::size_t i = 0; i < x.query.blocks.size(); ++i) {
    if (x.query.blocks[i].has_window)
      return "a window function";
    if (x.query.blocks[i].has_limit && !has_total_order(x, i))
      return "LIMIT without ORDER BY the AUTO_INCREMENT column";
  }
  const auto has_varying_default = find_table(x.query, [](const named_table& table) {
    return std::ranges::any_of(table.layout->columns, &table_column::has_varying_default);
  });
  for (auto i = x.in.first; i < words.size(); ++i) {
    if (words[i].what == lexeme::kind::system)
      return "a system variable";
    const auto is_assigned_default
      = x.query.assignments.contains(i) || words.is(i + 1, "(");
    if (has_varying_default && words.is(i, "default") && is_assigned_default)
      return "the default of a column";
  }
  return std::nullopt;
}

sql::plan plan_routed(const routing& x, const named_table& main) {
  const auto& words = x.in.words;
  for (const auto& call : x.query.calls)
    if (
      main.is_split() && words.is(call.word, "against")
      && !is_mere_match(words, call.word))
      return refused_plan(
        "The relevance that MATCH computes in a slot differs from that in the whole table",
        "Use MATCH only as a condition, and without query expansion");
  x.edits.adapt(x.in, x.query, x.database);
  qualify_removed(x);
  if (main.is(table_layout::kind::apart)) {
    auto result = x.plan(sql::plan::kind::one);
    result.pieces.push_back({main.layout->schema, x.edits.text(main.layout->schema)});
    return result;
  }
  if (x.query.what == query_kind::insert)
    return plan_insert(x);
  auto only_schema = std::string{};
  if (x.query.what == query_kind::update)
    if (auto refusal = check_update(x, only_schema))
      return std::move(*refusal);
  if (main.is_global())
    return x.in_copies();
  const auto slots = x.binding.all_slots();
  if (slots.count() <= 1)
    return x.in_slots(sql::plan::kind::one, slots);
  const auto& conditions = x.query.conditions;
  const auto is_by_id = is_write(x.query) && x.query.blocks.size() == 1
                        && x.query.sources.size() == 1
                        && !x.query.blocks.front().has_window && !conditions.empty()
                        && pins_id(x, conditions.front().words);
  auto result = is_by_id ? x.in_slots(sql::plan::kind::write, slots) : plan_spread(x);
  result.is_by_id = is_by_id;
  result.needs_one_slot
    = is_by_id
      && (x.query.blocks.front().has_limit || !x.query.blocks.front().list.empty());
  result.only_schema = std::move(only_schema);
  return result;
}

} // namespace

sql::plan routing::plan(sql::plan::kind what) const {
  auto result = sql::plan{
    .what = what,
    .name = std::string{database},
    .writes = is_write(query),
    .locks = query.has_lock};
  for (const auto& x : query.sources)
    if (x.is_table() && !has_element(result.tables, x.table.name))
      result.tables.emplace_back(x.table.name);
  return result;
}

sql::plan routing::in_slots(sql::plan::kind what, const slot_set& which) const {
  if (
    is_write(query) && what != sql::plan::kind::one && in.context.needs_all_bits
    && !query.blocks[query.main].list.empty())
    return refused_plan(
      "RETURNING of this prepared statement would round a FLOAT or DOUBLE(M, D)",
      "Read that column with a SELECT");
  auto result = plan(what);
  const auto count = std::clamp<std::size_t>(which.count(), 1, slots);
  const auto is_any = which.none();
  for (std::uint32_t i = 0; i < slots && result.pieces.size() < count; ++i) {
    if (!is_any && !which[i])
      continue;
    auto schema = slot_schema(database, i, slots);
    auto text = what == sql::plan::kind::merge ? std::string{} : edits.text(schema);
    if (text.size() > pieces_bytes_max / count)
      return {.what = sql::plan::kind::refused, .why = pieces_too_long()};
    result.pieces.push_back({std::move(schema), std::move(text)});
  }
  return result;
}

sql::plan routing::in_copies() const {
  if (const auto variation = find_variation(*this))
    return refused_variation(*variation);
  auto option = query.blocks[query.main].words.first + 1;
  while (in.words.is(option, {"low_priority", "high_priority", "quick"}))
    ++option;
  const auto reads_others
    = query.blocks[query.main].has_limit
      || std::ranges::count_if(query.sources, &table_source::is_table) > 1;
  const auto is_monotonic = reads_others && is_monotonic_write(*this);
  // Below REPEATABLE READ, a subquery would not lock the rows that it finds.
  for (std::size_t i = 0; is_monotonic && i < query.blocks.size(); ++i)
    if (i != query.main && !query.blocks[i].from.empty())
      edits.append(query.blocks[i].words.end - 1, " LOCK IN SHARE MODE");
  auto result = in_slots(sql::plan::kind::copies, slot_set{}.set());
  if (result.what == sql::plan::kind::refused)
    return result;
  result.needs_gap_locks = reads_others && !is_monotonic;
  result.skips_errors
    = in.words.is(option, "ignore")
      && (query.what == query_kind::remove || !query.assignments.empty());
  result.pieces.insert(
    result.pieces.begin(), {std::string{database}, edits.text(database)});
  return result;
}

std::optional<sql::plan> routing::check_unknown_target(range target) const {
  const auto name = in.words.name(target.end - 1).substr(0, shown_bytes_max);
  // The map has the names in UTF-8, so it cannot find this one. A key's name is ASCII.
  const auto is_foreign
    = !is_ascii(name) && !is_utf8(in.context.settings.get("character_set_client"));
  const auto has_foreign_id = [](const named_table& x) {
    const auto* id = x.layout->id_column();
    return id != nullptr && !is_ascii(id->name);
  };
  if (
    is_same_sql_column(name, "_rowid")
    || (is_foreign && find_table(query, has_foreign_id)))
    return refused_plan(
      fmt::format(
        "The table has no column {}, but a server may take it for the key or the id",
        quoted_name(name)),
      "Use the name from the definition of the table");
  // A plan with parameters is not executed, and `sql check` may know only the key of a table.
  if (is_foreign || in.context.has_parameters)
    return std::nullopt;
  return sql::plan{
    .what = sql::plan::kind::refused,
    .why = {1054, "42S22", fmt::format("Unknown column '{}' in 'field list'", name)}};
}

range routing::target_of(range assignment) const {
  return assigned_column(in.words, assignment);
}

range routing::value_of(range assignment) const {
  return {in.words.find(assignment, {"="}) + 1, assignment.end};
}

plan refused_change(const named_table& table, std::string_view column) {
  return refused_plan(
    fmt::format(
      "{} does not allow changes of {}, its {}", described(table), quoted_name(column),
      table.is_split() && is_same_sql_column(column, table.layout->key)
        ? "key"
        : "AUTO_INCREMENT column"),
    "Leave that column out, or delete the row and insert a new one");
}

plan refused_variation(std::string_view what) {
  return refused_plan(
    fmt::format(
      "The copies of a global table could become different because of {}", what),
    "Compute the values first, and write them as literals");
}

sql::plan plan_rows(const plan_input& in, const planning::query& query) {
  const auto* mapped = find_table(query, [](const named_table& x) { return x.layout; });
  if (!mapped)
    return plain_plan(in, query);
  if (const auto* missing = find_table(query, std::mem_fn(&named_table::is_missing))) {
    // The home schema may have the table before the map has its columns.
    if (in.map.find(missing->database)->job == 0)
      return plain_plan(in, query);
    return refused_plan(
      fmt::format(
        "{} does not exist yet, and a job may be creating it", described(*missing)),
      "Try again when `sql status` shows no job");
  }
  const auto* away = find_table(query, std::mem_fn(&named_table::is_away));
  const auto changes_copies = writes_global(in, query);
  if (!away && !changes_copies)
    return plan_at_home(in, query, mapped->database);
  const auto& main = away ? *away : *mapped;
  if (query.what == query_kind::other)
    return refused_plan(
      fmt::format("{} cannot be read within this kind of statement", described(main)),
      "Read it with a SELECT of its own");
  if (auto refusal = check_company(query, main))
    return std::move(*refusal);
  if (away && changes_copies)
    return refused_plan(
      fmt::format("{} cannot be used in a write to a global table", described(main)),
      "Read it with a SELECT of its own");
  if (const auto obstacle = find_obstacle(in, query))
    return refused_plan(
      fmt::format("{} cannot be used together with {}", described(main), *obstacle),
      "Compute that in a statement of its own, and pass values as literals or parameters");
  const auto slots = in.map.find(main.database)->slots;
  auto binding = planning::binding{in, query, slots};
  auto edits = planning::edits{in.words};
  const auto routing = planning::routing{in, query, main.database, slots, binding, edits};
  if (!in.context.insert_id && needs_insert_id(in, query))
    return routing.plan(sql::plan::kind::needs_insert_id);
  return check_assigned_id(routing, plan_routed(routing, main));
}

} // namespace troupe::sql::planning
