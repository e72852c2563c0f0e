// SHOW, DESCRIBE and EXPLAIN.
#include "router/sql/plan/statements.hpp"

namespace troupe::sql::planning {

namespace {

/// The database of the table or routine, or that behind FROM. Empty if it is about the server.
std::string_view shown_database(const plan_input& in, std::size_t i) {
  const auto& words = in.words;
  const auto from = [&words](std::size_t at, std::string_view otherwise) {
    return words.is(at, {"from", "in"}) ? words.name(at + 1) : otherwise;
  };
  const auto of_object = [&](std::size_t at) {
    const auto has_database = words.is(at + 1, ".");
    return has_database ? from(at + 3, words.name(at))
                        : from(at + 1, in.context.database);
  };
  if (words.is(i, {"tables", "triggers", "events"}))
    return from(i + 1, in.context.database);
  if (words.is(i, "table") && words.is(i + 1, "status"))
    return from(i + 2, in.context.database);
  if (words.is(i, "open"))
    return from(i + 2, {});
  if (
    words.is(i, {"columns", "fields", "index", "indexes", "keys"})
    || words.is(i + 1, "code"))
    return of_object(i + 2);
  if (!words.is(i, "create") || words.is(i + 1, {"user", "server"}))
    return {};
  if (words.is(i + 1, {"database", "schema"}))
    return words.name(words.size() - 1);
  return of_object(words.is(i + 1, "package") && words.is(i + 2, "body") ? i + 3 : i + 2);
}

} // namespace

plan plan_show(const plan_input& in) {
  const auto& words = in.words;
  auto i = in.first + 1;
  while (words.is(i, {"full", "extended"}))
    ++i;
  const auto filter = words.find({i, words.size()}, {"where", "limit"});
  auto result = plan_expressions(in, filter);
  if (result.what == plan::kind::refused || !words.is_sound())
    return result;
  if (words.is(i, {"databases", "schemas"}))
    return {.what = plan::kind::show_databases};
  add_database(result, shown_database(in, i));
  if (words.is(i, {"procedure", "function", "package"}) && !words.is(i + 1, "code"))
    add_mentions(result, words);
  result.asks_last = words.is(i, {"warnings", "errors", "count"});
  return result;
}

plan plan_explain(const plan_input& in) {
  const auto& words = in.words;
  auto inner = in;
  auto executes = words.is(in.first, "analyze");
  auto& i = ++inner.first;
  while (words.is(i, {"extended", "partitions", "analyze"}) || words.is(i + 1, "=")) {
    executes = executes || words.is(i, "analyze");
    i += words.is(i + 1, "=") ? 3 : 1;
  }
  if (!words.is(
        i, {"select", "with", "(", "insert", "replace", "update", "delete", "table",
            "values"})) {
    const auto name = in.table_at(i);
    if (!name || executes || name->words.end + 1 < words.size() || !words.is_sound())
      return plan_unread(in);
    auto result = plan{};
    add_database(result, name->database);
    return result;
  }
  inner.is_explained = !executes;
  auto result = plan_statement(inner);
  if (executes) {
    // Its answer would not tell the ids.
    if (result.pieces.size() > 1 || result.id_count > 0)
      return refused_plan(
        "ANALYZE of a statement works only within one slot, and without generated ids",
        "Use EXPLAIN, or add a condition on the key");
    return result;
  }
  result.writes = false;
  result.id_count = result.highest_id = 0;
  result.given_ids.clear();
  if (!result.pieces.empty()) {
    result.what = plan::kind::one;
    result.pieces.resize(1);
  }
  return result;
}

} // namespace troupe::sql::planning
