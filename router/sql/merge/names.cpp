#include "router/sql/merge/names.hpp"

#include "actors/base/text.hpp"

#include <utility>

namespace troupe::sql::merging {

namespace {

// Each use of an alias repeats its expression.
constexpr std::size_t added_bytes_max = std::size_t{1} << 20;

token bracket_token(std::string_view sign) {
  return token{{lexeme::kind::sign, sign, sign, sql_id(sign)}};
}

} // namespace

name_resolver::name_resolver(
  const std::vector<select_item>& items, tokens from, const known_columns& columns)
    : items_{items}, columns_{columns} {
  for (auto i = std::size_t{0}; i + 1 < from.size(); ++i) {
    is_natural_ |= from[i].is("natural");
    if (!from[i].is("using"))
      continue;
    for (const auto& x : from.subspan(i + 1, from[i + 1].size))
      united_.insert(name_of(x));
    i += from[i + 1].size;
  }
  for (const auto& x : items) {
    const auto value = unwrapped(x.value);
    if (x.is_star)
      continue;
    // Of equal names, servers take the first expression. Different columns are an error.
    const auto [found, is_new] = by_name_.emplace(x.name, value);
    if (!is_new && is_column(found->second) && !is_column(value))
      found->second = value;
    if (is_column(value))
      by_column_.emplace(name_of(value.back()), value);
  }
}

std::optional<tokens> name_resolver::by_position(tokens xs) const {
  const auto position
    = xs.size() == 1 ? parse_number<std::uint64_t>(xs[0].raw).value_or(0) : 0;
  if (position == 0 || position > items_.size())
    return std::nullopt;
  return unwrapped(items_[position - 1].value);
}

std::optional<tokens> name_resolver::item_first(const std::string& name) const {
  for (const auto* names : {&by_name_, &by_column_})
    if (const auto found = names->find(name); found != names->end())
      return found->second;
  return std::nullopt;
}

std::optional<tokens> name_resolver::column_first(const std::string& name) {
  const auto found = by_name_.find(name);
  if (
    found == by_name_.end() || columns_.names.contains(name) || by_column_.contains(name))
    return std::nullopt;
  has_guessed_ |= !columns_.is_complete;
  return found->second;
}

tokens name_resolver::use_item(tokens xs) {
  if (failure_)
    return {};
  check_subqueries(xs);
  for (const auto& x : xs)
    added_bytes_ += x.raw.size();
  if (added_bytes_ > added_bytes_max)
    failure_ = cannot_merge("so many uses of aliases", "Shorten the statement");
  return xs;
}

void name_resolver::check_subqueries(tokens xs) {
  auto end = std::size_t{0}; // Of the subquery.
  for (auto i = std::size_t{0}; i + 1 < xs.size(); ++i) {
    if (xs[i].role == token::use::subquery && i >= end)
      end = i + xs[i].size;
    if (
      i >= end || !xs[i].is_name() || xs[i - 1].is(".") || xs[i - 1].is("as")
      || xs[i + 1].is(".") || xs[i + 1].is("("))
      continue;
    const auto found = by_name_.find(name_of(xs[i]));
    if (
      found != by_name_.end() && found->second.data() != xs.data()
      && !by_column_.contains(found->first))
      failure_ = cannot_merge(
        "a subquery that names an alias of the outer query", "Choose another alias");
  }
}

tokens name_resolver::replace_names(tokens xs, bool is_having) {
  auto result = std::vector<token>{};
  auto places = std::vector<std::size_t>{}; // Of each of `xs` in the result.
  auto aggregate_end = std::size_t{0};
  check_subqueries(xs);
  for (auto i = std::size_t{0}; i < xs.size(); ++i) {
    const auto& x = xs[i];
    places.push_back(result.size());
    if (x.role == token::use::aggregate && i >= aggregate_end)
      aggregate_end = i + x.size;

    auto value = std::optional<tokens>{};
    if (x.role == token::use::column && x.size == 1 && !failure_) {
      const auto name = name_of(x);
      if (!is_having || i < aggregate_end)
        value = column_first(name);
      else
        value = grouped_.contains(name) ? grouped_[name] : item_first(name);
    }
    if (!value) {
      result.push_back(x);
      continue;
    }
    const auto needs_brackets = !is_column(*value);
    if (needs_brackets) {
      result.push_back(bracket_token("("));
      result.back().size = value->size() + 2;
    }
    result.insert(result.end(), value->begin(), value->end());
    result[result.size() - value->size()].is_spaced = false;
    if (needs_brackets)
      result.push_back(bracket_token(")"));
    result[places.back()].is_spaced = x.is_spaced;
    use_item(*value);
  }
  places.push_back(result.size());
  for (auto i = std::size_t{0}; i < xs.size(); ++i)
    if (xs[i].size > 1)
      result[places[i]].size = places[i + xs[i].size] - places[i];
  return unwrapped(made_.emplace_back(std::move(result)));
}

tokens name_resolver::group_term(tokens xs) {
  xs = unwrapped(xs);
  auto item = by_position(xs);
  if (xs.size() == 1 && is_column(xs)) {
    // An item says which table is meant if several have the column, unless a join unites them.
    const auto name = name_of(xs.front());
    if (by_column_.contains(name) && !is_natural_ && !united_.contains(name))
      item = by_column_[name];
  }
  const auto result = item ? use_item(*item) : replace_names(xs, false);
  if (is_column(result))
    grouped_.emplace(name_of(result.back()), result);
  return result;
}

tokens name_resolver::order_term(tokens xs) {
  xs = unwrapped(xs);
  auto item = by_position(xs);
  if (xs.size() == 1 && is_column(xs))
    item = item_first(name_of(xs.front()));
  return item ? use_item(*item) : replace_names(xs, false);
}

tokens name_resolver::condition(tokens xs) { return replace_names(xs, true); }

} // namespace troupe::sql::merging
