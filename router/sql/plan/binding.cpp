#include "router/sql/plan/binding.hpp"

#include "actors/base/text.hpp"
#include "router/sql/plan/keys.hpp"

#include <algorithm>

namespace troupe::sql::planning {

namespace {

// Conditions within more brackets bind nothing.
constexpr std::size_t brackets_max = 64;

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

std::vector<std::string_view> columns::joined_names(const row_condition& x) {
  auto result = std::vector<std::string_view>{};
  if (x.what == row_condition::kind::using_columns)
    for (auto i = x.words.first; i < x.words.end; i += 2)
      result.push_back(words_.name(i));
  if (x.what == row_condition::kind::natural)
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
  for (; scope.block != no_index; scope = query_.blocks[scope.block].outer) {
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
  if (block == no_index || !spend(query_.blocks[block].list.size()))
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

binding::binding(const plan_input& in, const planning::query& query, std::uint32_t slots)
    : in_{in}, words_{in.words}, query_{query}, slot_count_{slots}, columns_{in, query},
      tables_(query.sources.size()) {
  // Each WHERE comes before its joins.
  for (auto i = query.conditions.size(); i > 0; --i) {
    const auto x = strengthened(query.conditions[i - 1]);
    if (x.what == row_condition::kind::expression)
      read_condition(x.words, {x});
    else
      read_join(x);
  }
  for (auto has_changed = true; has_changed && columns_.spend(edges_.size());) {
    has_changed = false;
    for (const auto& x : edges_) {
      const auto both = slots_of(x.from) & slots_of(x.to);
      has_changed = std::exchange(tables_[x.to].slots, both) != both || has_changed;
    }
  }
}

bool binding::is_read(std::size_t source) const {
  return source < query_.sources.size() && query_.sources[source].table.is_split()
         && (source > 0 || query_.what != planning::query::kind::insert);
}

slot_set binding::all_slots() const {
  auto result = slot_set{};
  for (std::size_t i = 0; i < tables_.size(); ++i)
    if (is_read(i))
      result |= slots_of(i);
  return result;
}

/// An outer join is an inner one if the WHERE demands a row of its inner side.
row_condition binding::strengthened(row_condition x) {
  if (x.is_where() || !columns_.spend(x.filtered.size()))
    return x;
  for (auto i = x.filtered.first; i < x.filtered.end; ++i)
    if (tables_[i].is_required && query_.sources[i].block == x.scope.block)
      x.filtered = x.scope.sources;
  return x;
}

void binding::read_join(const row_condition& x) {
  const auto all = x.scope.sources;
  for (const auto name : columns_.joined_names(x)) {
    const auto left = columns_.find({}, name, {x.scope.block, {all.first, x.middle}});
    const auto right = columns_.find({}, name, {x.scope.block, {x.middle, all.end}});
    if (!left || !right)
      continue;
    const auto is_natural = x.what == row_condition::kind::natural;
    if (is_natural && (left->column->is_invisible || right->column->is_invisible))
      continue;
    if (filters(*right, x))
      add_edge(*left, *right);
    if (filters(*left, x))
      add_edge(*right, *left);
  }
}

/// The first OR, XOR or AND that no other operator encloses. Empty, at the end, if none.
range binding::find_junction(range words, junction what) const {
  auto betweens = std::size_t{0};
  for (auto i = words.first; i < words.end; i = words_.after_operand(i, words.end)) {
    const auto is_doubled = words_[i].id == words_[i + 1].id && words_.touches(i);
    if (what == junction::any) {
      if (words_.is(i, "or"))
        return {i, i + 1};
      if (words_.is(i, "|") && is_doubled && !in_.has_mode("PIPES_AS_CONCAT"))
        return {i, i + 2};
    } else if (what == junction::either) {
      if (words_.is(i, "xor"))
        return {i, i + 1};
    } else if (words_.is(i, "between")) {
      ++betweens;
    } else if (words_.is(i, "and") || (words_.is(i, "&") && is_doubled)) {
      if (betweens == 0)
        return {i, i + (words_.is(i, "and") ? 1 : 2)};
      --betweens;
    }
  }
  return {words.end, words.end};
}

void binding::read_condition(range words, const term& x) {
  words = words_.without_brackets(words);
  if (x.depth > brackets_max)
    return;
  if (!find_junction(words, junction::any).empty())
    return read_branches(words, x);
  if (!find_junction(words, junction::either).empty())
    return;
  for (auto rest = words; !rest.empty();) {
    const auto found = find_junction(rest, junction::all);
    const auto part = range{rest.first, found.first};
    if (words_.without_brackets(part) == part)
      read_comparison(part, x);
    else
      read_condition(part, {x.condition, x.facts, x.depth + 1});
    rest.first = found.end;
  }
}

void binding::read_branches(range words, const term& x) {
  auto common = std::vector<fact>{};
  for (auto rest = words; !rest.empty();) {
    const auto found = find_junction(rest, junction::any);
    auto facts = std::vector<fact>{};
    read_condition({rest.first, found.first}, {x.condition, &facts, x.depth + 1});
    if (rest.first != words.first) {
      for (auto& each : facts) {
        const auto before = std::ranges::find(common, each.node, &fact::node);
        each.slots |= before == common.end() ? slot_set{}.set() : before->slots;
      }
    }
    common = std::move(facts);
    rest.first = found.end;
  }
  // If one side says nothing about a table, its rows may also be the NULLs of an outer join.
  for (const auto& each : common)
    if (!each.slots.all())
      add_fact(each, x);
}

// Each side has to be a column, a literal or a list as a whole. So no other operator, and no
// NOT, can belong to the comparison.
void binding::read_comparison(range words, const term& x) {
  const auto at = words_.find(words, {"=", "in"});
  if (at == words.end)
    return;
  if (words_.is(at, "in")) {
    const auto is_negated = words_.is(at - 1, "not");
    if (words_.is(at + 1, "(") && words_.after(at + 1) == words.end)
      read_in({words.first, is_negated ? at - 1 : at}, at + 1, is_negated, x);
    return;
  }
  const std::size_t more = words_.is(at - 1, "<") && words_.is(at + 1, ">") ? 1 : 0;
  const auto left = range{words.first, at - more};
  const auto right = range{at + 1 + more, words.end};
  const auto is_row = [this](range side) {
    return words_.is(side.first, "(") && words_.after(side.first) == side.end
           && !words_[side.first].opens_query;
  };
  if (!is_row(left) || !is_row(right))
    return read_equality(left, right, more > 0, x);
  const auto lefts = words_.split(words_.inside(left.first));
  const auto rights = words_.split(words_.inside(right.first));
  for (std::size_t i = 0; i < lefts.size() && lefts.size() == rights.size(); ++i)
    read_equality(lefts[i], rights[i], more > 0, x);
}

void binding::read_equality(range left, range right, bool is_null_safe, const term& x) {
  const auto a = columns_.find(left, x.condition.scope);
  const auto b = columns_.find(right, x.condition.scope);
  if (a && b) {
    // Two keys that outer joins have made NULL are equal for `<=>`.
    if (x.facts || (is_null_safe && a->is_nullable && b->is_nullable))
      return;
    if (filters(*b, x.condition))
      add_edge(*a, *b);
    if (filters(*a, x.condition))
      add_edge(*b, *a);
    return;
  }
  const auto& use = a ? a : b;
  if (!use || !filters(*use, x.condition))
    return;
  auto key = compared_key(in_, a ? right : left, *use->column);
  auto slots = slot_set{};
  if (key.what == planning::key::kind::value)
    slots.set(slot_of_key(key.value, slot_count_));
  else if (
    key.what == planning::key::kind::unclear
    || (is_null_safe && key.what == planning::key::kind::null))
    return;
  add_fact({node_of(*use), use->source, slots}, x);
  if (use->is_key && !x.facts && key.what == planning::key::kind::value)
    tables_[use->source].key = std::move(key.value);
}

void binding::read_in(range left, std::size_t open, bool is_negated, const term& x) {
  const auto& scope = x.condition.scope;
  if (words_[open].opens_query) {
    const auto block = query_.block_of(words_.inside(open));
    const auto outer = columns_.find(left, scope);
    if (x.facts || !outer || block == no_index)
      return;
    const auto inner = columns_.find_item(query_.blocks[block].list, block);
    if (!inner)
      return;
    // NOT IN depends on whether there is a NULL, or any row at all.
    if (inner->can_filter && !(is_negated && (inner->is_nullable || outer->is_nullable)))
      add_edge(*outer, *inner);
    if (!is_negated && filters(*outer, x.condition))
      add_edge(*inner, *outer);
    return;
  }
  if (is_negated)
    return;
  const auto values = words_.split(words_.inside(open));
  const auto is_row = words_.without_brackets(left) != left;
  const auto parts = words_.split(words_.without_brackets(left));
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const auto use = columns_.find(parts[i], scope);
    if (
      !use || !filters(*use, x.condition) || !columns_.spend(words_.inside(open).size()))
      continue;
    auto own = values;
    for (auto& each : own) {
      const auto row
        = is_row ? words_.split(words_.without_brackets(each)) : std::vector<range>{};
      each = !is_row ? each : row.size() == parts.size() ? row[i] : range{};
    }
    bind(*use, own, x);
  }
}

void binding::bind(
  const column_use& use, const std::vector<range>& values, const term& x) {
  auto slots = slot_set{};
  for (const auto each : values) {
    const auto key = compared_key(in_, each, *use.column);
    if (key.what == planning::key::kind::unclear)
      return;
    if (key.what == planning::key::kind::value)
      slots.set(slot_of_key(key.value, slot_count_));
  }
  add_fact({node_of(use), use.source, slots}, x);
}

bool binding::is_like_key(const column_use& use) const {
  return use.column->what != table_column::kind::other
         && (use.is_key || query_.sources[use.source].table.is_global());
}

std::size_t binding::node_of(const column_use& use) {
  if (use.is_key)
    return use.source;
  const auto [found, is_new]
    = global_columns_.try_emplace({use.source, use.column->name}, tables_.size());
  if (is_new)
    tables_.emplace_back();
  return found->second;
}

void binding::add_fact(const fact& added, const term& x) {
  const auto& [node, source, slots] = added;
  if (!x.facts) {
    tables_[node].slots &= slots;
    if (x.condition.is_where() && query_.sources[source].block == x.condition.scope.block)
      tables_[source].is_required = true;
    return;
  }
  columns_.spend(x.facts->size());
  const auto found = std::ranges::find(*x.facts, node, &fact::node);
  if (found == x.facts->end())
    x.facts->push_back(added);
  else
    found->slots &= slots;
}

void binding::add_edge(const column_use& from, const column_use& to) {
  if (is_like_key(from) && is_like_key(to) && from.column->what == to.column->what)
    edges_.push_back({node_of(from), node_of(to)});
}

bool binding::filters(const column_use& use, const row_condition& x) const {
  return is_like_key(use) && use.can_filter && x.filtered.contains(use.via)
         && query_.sources[use.via].block == x.scope.block;
}

bool binding::is_in_each_row(std::size_t source, std::size_t block) {
  for (auto i = source; i != no_index && !query_.sources[i].is_nullable;) {
    const auto around = query_.sources[i].block;
    if (around == block)
      return true;
    i = query_.blocks[around].owner;
    if (i != no_index && !columns_.keeps_keys_apart(around, source))
      return false;
  }
  return false;
}

bool binding::reaches_all(std::size_t source) {
  if (!columns_.spend(tables_.size()))
    return false;
  auto is_reached = std::vector<bool>(tables_.size());
  is_reached[source] = true;
  for (auto has_changed = true; has_changed && columns_.spend(edges_.size());) {
    has_changed = false;
    for (const auto& x : edges_)
      if (is_reached[x.from] && !is_reached[x.to])
        is_reached[x.to] = has_changed = true;
  }
  for (std::size_t i = 0; i < tables_.size(); ++i)
    if (is_read(i) && !is_reached[i])
      return false;
  return true;
}

std::optional<std::size_t> binding::anchor(std::size_t block) {
  for (std::size_t i = 0; i < tables_.size(); ++i)
    if (is_read(i) && is_in_each_row(i, block) && reaches_all(i))
      return i;
  return std::nullopt;
}

} // namespace troupe::sql::planning
