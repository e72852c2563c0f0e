#include "router/sql/plan/columns.hpp"

#include "actors/base/text.hpp"

#include <algorithm>

namespace troupe::sql::planning {

namespace {

constexpr std::size_t free_steps = 100'000;
constexpr std::size_t steps_per_word = 16;

} // namespace

columns::columns(const plan_input& in, const planning::query& query)
    : words_{in.words}, query_{query}, steps_left_{
                                         free_steps + steps_per_word * in.words.size()} {
  for (const auto& x : query.conditions) {
    const auto join = x.scope.sources;
    const auto left = range{join.first, x.middle};
    const auto right = range{x.middle, join.end};
    for (const auto name : joined_names(x)) {
      const auto other = look_up({{}, name}, {x.scope.block, x.is_right ? right : left});
      if (other.is_final)
        hidden_.push_back({name, x.is_right ? left : right, join});
    }
  }
}

bool columns::spend(std::size_t steps) {
  steps_left_ -= std::min(steps, steps_left_);
  return steps_left_ > 0;
}

std::vector<std::string_view> columns::joined_names(const sql_condition& x) {
  auto result = std::vector<std::string_view>{};
  if (x.what == sql_condition::kind::using_columns)
    for (auto i = x.words.first; i < x.words.end; i += 2)
      result.push_back(words_.name(i));
  if (x.what == sql_condition::kind::natural)
    for (auto i = x.scope.sources.first; i < x.scope.sources.end && spend(1); ++i)
      if (const auto& table = query_.sources[i].table; table.is_split())
        if (const auto* key = table.layout->column(table.layout->key))
          if (!key->is_invisible && std::ranges::count(result, key->name) == 0)
            result.emplace_back(key->name);
  return result;
}

std::optional<column_use> columns::find(range words, planning::scope scope) {
  words = words_.without_brackets(words);
  if (!words_.is_column(words))
    return std::nullopt;
  const auto x = name_parts{
    words.size() > 1 ? words_.name(words.end - 3) : std::string_view{},
    words_.name(words.end - 1)};
  for (; scope.block != sql_nowhere; scope = query_.blocks[scope.block].outer) {
    if (scope.has_aliases && x.table.empty())
      break;
    if (const auto found = look_up(x, scope); found.is_final)
      return found.use;
  }
  return std::nullopt;
}

std::optional<column_use> columns::find(
  std::string_view table, std::string_view name, const planning::scope& scope) {
  return look_up({table, name}, scope).use;
}

columns::lookup columns::look_up(const name_parts& x, const planning::scope& scope) {
  const auto all = query_.blocks[scope.block].sources;
  const auto seen = range{
    std::max(all.first, scope.sources.first), std::min(all.end, scope.sources.end)};
  auto result = lookup{};
  for (auto i = seen.first; i < seen.end && spend(1); ++i) {
    const auto& source = query_.sources[i];
    if (source.block != scope.block)
      continue;
    if (x.table.empty() ? is_hidden(x.column, i, seen) : source.alias != x.table)
      continue;
    const auto* layout = source.table.layout;
    auto use = layout ? std::nullopt : find_in_derived(x.column, i);
    if (const auto* column = layout ? layout->column(x.column) : nullptr)
      use = column_use{
        .source = i,
        .via = i,
        .column = column,
        .is_key = source.table.is_split() && is_same_sql_column(layout->key, x.column)};
    if (use && result.use)
      return {.is_final = true};
    if (use) {
      use->is_nullable = use->is_nullable || source.is_nullable || !use->is_key;
      result.use = use;
    }
    result.is_final = result.is_final || use || !layout || !x.table.empty();
  }
  return spend(1) ? result : lookup{.is_final = true};
}

bool columns::is_hidden(std::string_view name, std::size_t source, range seen) {
  return spend(hidden_.size())
         && std::ranges::any_of(hidden_, [&](const hidden_column& x) {
              return x.sources.contains(source) && seen.first <= x.join.first
                     && seen.end >= x.join.end && is_same_sql_column(x.name, name);
            });
}

std::optional<column_use>
columns::find_in_derived(std::string_view name, std::size_t source) {
  const auto block = query_.sources[source].inner;
  if (block == sql_nowhere || !spend(query_.blocks[block].list.size()))
    return std::nullopt;
  for (const auto item : words_.split(query_.blocks[block].list)) {
    auto use = std::optional<column_use>{};
    if (words_.is(item.end - 1, "*")) {
      const auto table = item.size() > 2 ? words_.name(item.end - 3) : std::string_view{};
      use = passed_on(find(table, name, {block}), block);
      if (!use || use->column->is_invisible)
        continue;
    } else if (is_same_sql_column(words_.name(item.end - 1), name)) {
      use = find_item(item, block);
    }
    if (use) {
      use->via = source;
      return use;
    }
  }
  return std::nullopt;
}

std::optional<column_use> columns::find_item(range item, std::size_t block) {
  const auto use = find(words_.without_alias(item), {block});
  return use && query_.sources[use->via].block == block ? passed_on(use, block)
                                                        : std::nullopt;
}

std::optional<column_use>
columns::passed_on(std::optional<column_use> x, std::size_t block) {
  if (!x)
    return x;
  const auto& inner = query_.blocks[block];
  x->can_filter = x->can_filter && x->is_key && keeps_keys_apart(block, x->source);
  x->is_nullable
    = x->is_nullable || inner.has_rollup || (inner.has_aggregate && inner.group.empty());
  return x;
}

bool columns::is_key_of(range words, std::size_t block, std::size_t source) {
  const auto use = find(words, {block});
  return use && use->is_key && use->source == source;
}

bool columns::keeps_keys_apart(std::size_t block, std::size_t source) {
  const auto& x = query_.blocks[block];
  if (
    x.has_limit || x.has_window || x.has_rollup || !spend(x.list.size() + x.group.size()))
    return false;
  const auto items = words_.split(x.list);
  const auto has_star = [&](range item) { return words_.is(item.end - 1, "*"); };
  const auto is_key
    = [&](range item) { return is_key_of(words_.without_alias(item), block, source); };
  if (x.is_distinct && std::ranges::none_of(items, is_key))
    return false;
  if (x.group.empty())
    return !x.has_aggregate;
  const auto has_positions = std::ranges::none_of(items, has_star);
  return std::ranges::any_of(words_.split(x.group), [&](range part) {
    const auto position = parse_number<std::uint64_t>(words_.raw(part));
    if (!position)
      return is_key_of(part, block, source);
    return has_positions && *position - 1 < items.size() && is_key(items[*position - 1]);
  });
}

} // namespace troupe::sql::planning
