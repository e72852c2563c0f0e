// Statements on several slots, other than INSERT.
#include "router/sql/plan/rows.hpp"
#include "router/sql/protocol/vocabulary.hpp"

#include <utility>
#include <variant>

#include <fmt/format.h>

namespace troupe::sql::planning {

namespace {

/// "Add `user_id` = ... for `orders`", for a table that is not bound to one slot.
std::string key_remedy(const routing& x) {
  for (std::size_t i = 0; i < x.query.sources.size(); ++i)
    if (const auto& table = x.query.sources[i].table;
        table.is_split() && x.binding.slots_of(i).count() > 1)
      return fmt::format(
        "Add a condition {} = VALUE for the table {}", quoted_name(table.layout->key),
        quoted_name(table.name));
  return "Use the same value for the shard keys of all split tables";
}

plan refused_in_several(const routing& x, std::string_view what) {
  return refused_plan(fmt::format("{} cannot run on several slots", what), key_remedy(x));
}

/// An aggregate in a subquery belongs to the outer query if it has only columns of that.
bool may_aggregate_outside(const routing& x, const planning::call& call) {
  const auto& words = x.in.words;
  const auto arguments = words.inside(call.word + 1);
  auto has_column = false;
  for (auto i = arguments.first; i < arguments.end; ++i) {
    if (!x.binding.columns().spend(1))
      return true;
    if (!words.is_name(i) || words.is(i + 1, {".", "("}))
      continue;
    auto column = range{i, i + 1};
    while (words.is(column.first - 1, "."))
      column.first -= 2;
    const auto use = x.binding.columns().find(column, {call.block});
    if (use && x.query.sources[use->via].block == call.block)
      return false;
    has_column = true;
  }
  return has_column || x.query.blocks[call.block].from.empty();
}

/// Something whose result depends on rows of other slots, or differs between slots.
std::optional<std::string_view> find_dependence(const routing& x, std::size_t block) {
  const auto& words = x.in.words;
  if (x.query.blocks[block].has_window)
    return "A window function or ROWNUM()";
  for (const auto& call : x.query.calls) {
    if (words.is(call.word, "rand") && !words.is(call.word + 2, ")"))
      return "RAND() with a seed";
    if (call.block == block || call.block == no_index)
      continue;
    if (words.is(call.word, {"rand", "uuid", "uuid_short", "sys_guid", "random_bytes"}))
      return "A subquery with random values";
    if (
      is_aggregate(words[call.word].id) && x.query.blocks[call.block].is_in_expression
      && may_aggregate_outside(x, call))
      return "A subquery that may aggregate columns of the outer query";
  }
  return std::nullopt;
}

/// Whether the query is `SELECT COUNT(*) FROM (block 1) x`, or has no table and `EXISTS (block 1)`.
bool only_counts_subquery(const routing& x) {
  const auto& words = x.in.words;
  const auto& blocks = x.query.blocks;
  if (blocks.size() < 2)
    return false;
  const auto& outer = blocks[0];
  const auto inner = blocks[1].words;
  if (
    !words.is(inner.first, "select") || words.inside(inner.first - 1) != inner
    || !inner.contains(blocks.back().words.first) || outer.list.first != x.in.first + 1
    || words.split(outer.list).size() > 1 || !outer.group.empty() || !outer.having.empty()
    || !outer.order.empty() || outer.limit.size() > 2 || x.query.has_lock)
    return false;
  if (outer.from.empty())
    return words.is(inner.first - 2, "exists");
  const auto item = words.without_alias(outer.list);
  return outer.source_count == 1 && blocks[1].owner != no_index && outer.where.empty()
         && item.size() == 4 && words.is(item.first, "count")
         && words.is(item.first + 1, "(")
         && (words.is(item.first + 2, "*") || words[item.first + 2].what == lexeme::kind::number);
}

plan plan_spread_read(const routing& x, std::size_t block, const slot_set& slots) {
  // Each slot would lock as many rows as LIMIT says, and other clients would skip them all.
  if (
    x.query.has_lock && x.query.blocks[block].has_limit && slots.all()
    && x.in.words.is(x.in.words.size() - 1, "locked"))
    return refused_in_several(x, "SKIP LOCKED with LIMIT");
  if (x.in.first > 0 && !x.in.is_explained)
    return refused_in_several(x, "A SELECT within another statement");
  const auto schema = slot_schema(x.database, 0, x.slots);
  auto text = std::string{};
  const auto merged = x.query.blocks[block].words;
  x.edits.write(text, merged, schema);
  auto query = merge_query{
    .text = text,
    .schema = schema,
    .database = *x.in.map.find(x.database),
    .syntax = x.in.words.syntax(),
    .settings = x.in.context.settings,
    .bytes_max = x.in.context.merge_bytes_max,
    .needs_all_bits = x.in.context.needs_all_bits};
  if (block > 0) {
    query.outer = {.counts = !x.query.blocks[block].is_in_expression};
    x.edits.write(query.outer->before, {x.in.first, merged.first}, schema);
    x.edits.write(query.outer->behind, {merged.end, x.in.words.size()}, schema);
  }
  auto outcome = make_merge(query);
  if (auto* error = std::get_if<sql_error>(&outcome))
    return {.what = plan::kind::refused, .why = std::move(*error)};
  auto& merge = std::get<std::unique_ptr<sql::merge>>(outcome);
  if (!merge || x.in.is_explained)
    return x.in_slots(plan::kind::append, slots);
  auto result = x.in_slots(plan::kind::merge, slots);
  result.merge = std::move(merge);
  return result;
}

} // namespace

plan plan_spread(const routing& x) {
  const auto& words = x.in.words;
  const auto is_read = x.query.what == planning::query::kind::select;
  auto block = is_read ? x.query.block_of({x.in.first, words.size()}) : x.query.main;
  if (block == no_index || (is_read && !words.is(x.in.first, "select")))
    return refused_in_several(x, "A query with UNION, WITH, TABLE or outer brackets");
  auto anchor = x.binding.anchor(block);
  if (!anchor && is_read && only_counts_subquery(x))
    anchor = x.binding.anchor(++block);
  if (!anchor)
    return refused_plan(
      "A join or a subquery needs rows of different slots together",
      fmt::format(
        "{}, or join the split tables by their shard keys, with one of them on the "
        "preserved side of each outer join",
        key_remedy(x)));
  if (const auto what = find_dependence(x, block))
    return refused_in_several(x, *what);
  const auto& slots = x.binding.slots_of(*anchor);
  if (is_read)
    return plan_spread_read(x, block, slots);
  if (x.query.blocks[block].has_limit)
    return refused_in_several(x, "An UPDATE or DELETE with LIMIT");
  if (!x.query.blocks[block].list.empty())
    return refused_in_several(x, "RETURNING");
  return x.in_slots(plan::kind::write, slots);
}

} // namespace troupe::sql::planning
