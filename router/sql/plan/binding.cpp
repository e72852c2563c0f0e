#include "router/sql/plan/binding.hpp"

#include "router/sql/plan/keys.hpp"

#include <algorithm>
#include <utility>

namespace troupe::sql::planning {

namespace {

// Conditions within more brackets bind nothing.
constexpr std::size_t brackets_max = 64;

} // namespace

binding::binding(const plan_input& in, const planning::query& query, std::uint32_t slots)
    : in_{in}, words_{in.words}, query_{query}, slot_count_{slots}, columns_{in, query},
      tables_(query.sources.size()) {
  // Each WHERE comes before its joins.
  for (auto i = query.conditions.size(); i > 0; --i) {
    const auto x = strengthened(query.conditions[i - 1]);
    if (x.what == sql_condition::kind::expression)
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
sql_condition binding::strengthened(sql_condition x) {
  if (x.is_where() || !columns_.spend(x.filtered.size()))
    return x;
  for (auto i = x.filtered.first; i < x.filtered.end; ++i)
    if (tables_[i].is_required && query_.sources[i].block == x.scope.block)
      x.filtered = x.scope.sources;
  return x;
}

void binding::read_join(const sql_condition& x) {
  const auto all = x.scope.sources;
  for (const auto name : columns_.joined_names(x)) {
    const auto left = columns_.find({}, name, {x.scope.block, {all.first, x.middle}});
    const auto right = columns_.find({}, name, {x.scope.block, {x.middle, all.end}});
    if (!left || !right)
      continue;
    const auto is_natural = x.what == sql_condition::kind::natural;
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
      read_condition(part, {x.condition, x.info, x.depth + 1});
    rest.first = found.end;
  }
}

void binding::read_branches(range words, const term& x) {
  auto common = std::vector<fact>{};
  for (auto rest = words; !rest.empty();) {
    const auto found = find_junction(rest, junction::any);
    auto info = std::vector<fact>{};
    read_condition({rest.first, found.first}, {x.condition, &info, x.depth + 1});
    if (rest.first != words.first) {
      for (auto& each : info) {
        const auto before = std::ranges::find(common, each.node, &fact::node);
        each.slots |= before == common.end() ? slot_set{}.set() : before->slots;
      }
    }
    common = std::move(info);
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
    if (x.info || (is_null_safe && a->is_nullable && b->is_nullable))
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
  auto key = compared_sql_key(in_, a ? right : left, *use->column);
  auto slots = slot_set{};
  if (key.what == planning::key::kind::value)
    slots.set(sql_slot_of(key.value, slot_count_));
  else if (
    key.what == planning::key::kind::unclear
    || (is_null_safe && key.what == planning::key::kind::null))
    return;
  add_fact({node_of(*use), use->source, slots}, x);
  if (use->is_key && !x.info && key.what == planning::key::kind::value)
    tables_[use->source].key = std::move(key.value);
}

void binding::read_in(range left, std::size_t open, bool is_negated, const term& x) {
  const auto& scope = x.condition.scope;
  if (words_[open].opens_query) {
    const auto block = query_.block_of(words_.inside(open));
    const auto outer = columns_.find(left, scope);
    if (x.info || !outer || block == sql_nowhere)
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
    const auto key = compared_sql_key(in_, each, *use.column);
    if (key.what == planning::key::kind::unclear)
      return;
    if (key.what == planning::key::kind::value)
      slots.set(sql_slot_of(key.value, slot_count_));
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
  if (!x.info) {
    tables_[node].slots &= slots;
    if (x.condition.is_where() && query_.sources[source].block == x.condition.scope.block)
      tables_[source].is_required = true;
    return;
  }
  columns_.spend(x.info->size());
  const auto found = std::ranges::find(*x.info, node, &fact::node);
  if (found == x.info->end())
    x.info->push_back(added);
  else
    found->slots &= slots;
}

void binding::add_edge(const column_use& from, const column_use& to) {
  if (is_like_key(from) && is_like_key(to) && from.column->what == to.column->what)
    edges_.push_back({node_of(from), node_of(to)});
}

bool binding::filters(const column_use& use, const sql_condition& x) const {
  return is_like_key(use) && use.can_filter && x.filtered.contains(use.via)
         && query_.sources[use.via].block == x.scope.block;
}

bool binding::is_in_each_row(std::size_t source, std::size_t block) {
  for (auto i = source; i != sql_nowhere && !query_.sources[i].is_nullable;) {
    const auto around = query_.sources[i].block;
    if (around == block)
      return true;
    i = query_.blocks[around].owner;
    if (i != sql_nowhere && !columns_.keeps_keys_apart(around, source))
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
