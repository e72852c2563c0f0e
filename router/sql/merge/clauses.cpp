#include "router/sql/merge/clauses.hpp"

#include "actors/base/text.hpp"
#include "router/sql/protocol/failures.hpp"
#include "router/sql/syntax/query.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql::merging {

namespace {

using planning::block;
using planning::range;
using planning::token_list;

/// Whether the statement has only the clauses that a merge handles, once and in their order.
bool has_only_known_clauses(const token_list& words, const block& x) {
  auto at = x.list.end;
  const auto follows = [&at](range clause, std::size_t keywords) {
    return clause.empty() || std::exchange(at, clause.end) + keywords == clause.first;
  };
  return words.is(0, "select") && !x.from.empty() && follows(x.from, 1)
         && follows(x.where, 1) && follows(x.group, 2) && follows(x.having, 1)
         && follows(x.order, 2) && follows(x.limit, 0) && follows(x.lock, 0)
         && at == words.size();
}

std::string optimizer_hints(const token_list& words) {
  auto gap = words.text().substr(words[0].end, words[1].begin - words[0].end);
  gap.remove_prefix(std::min(gap.size(), gap.find_first_not_of(" \t\r\n")));
  const auto has_hints = words.syntax().is_mysql && gap.starts_with("/*+");
  return has_hints ? fmt::format("{} ", gap.substr(0, gap.find("*/") + 2)) : "";
}

std::optional<row_limit> read_limit(const token_list& words, const block& x) {
  auto result = row_limit{.is_written = x.has_limit};
  auto at = x.limit.first;
  auto is_valid = true;
  const auto take = [&](std::initializer_list<planning::keyword> any) {
    const auto is_there = words.is(at, any);
    at += is_there ? 1 : 0;
    return is_there;
  };
  const auto number = [&](std::uint64_t of_parameter) {
    const auto value = parse_number<std::uint64_t>(words.raw(at));
    result.is_faulty |= !value;
    is_valid &= value || words.is(at, "?");
    ++at;
    return value.value_or(of_parameter);
  };
  if (take({"limit"})) {
    if (words.is(at + 1, ",")) {
      result.offset = number(0);
      ++at;
    }
    result.count = number(all_rows);
    if (at == x.limit.first + 2 && take({"offset"}))
      result.offset = number(0);
  } else if (x.has_limit) {
    if (take({"offset"})) {
      result.offset = number(0);
      is_valid &= take({"row", "rows"});
    }
    if (take({"fetch"})) {
      is_valid &= take({"first", "next"});
      result.count = words.is(at, {"row", "rows"}) ? 1 : number(all_rows);
      is_valid &= take({"row", "rows"});
      result.has_ties = take({"with"});
      is_valid &= result.has_ties ? take({"ties"}) : take({"only"});
    }
    result.is_faulty |= words.syntax().is_mysql || (result.has_ties && x.order.empty());
  }
  return is_valid && at == x.limit.end ? std::optional{result} : std::nullopt;
}

source source_of(const planning::sql_source& x, const sharded_database& database) {
  auto result = source{.alias = lower_case(x.alias)};
  if (const auto found = database.tables.find(x.table.name);
      found != database.tables.end()) {
    if (found->second.what == table_layout::kind::split)
      result.key = lower_case(found->second.key);
    for (const auto& column : found->second.columns)
      result.columns.push_back(lower_case(column.name));
  }
  return result;
}

void take_expressions(clauses& to, const planning::block& block) {
  const auto& words = to.words;
  to.all = tokens_of(words);
  const auto part
    = [&to](range x) { return std::span{to.all}.subspan(x.first, x.size()); };
  const auto expression = [&part](range x) {
    mark_roles(part(x));
    return part(x);
  };
  const auto terms = [&](range list) {
    auto result = std::vector<sort_term>{};
    for (auto x : words.split(list)) {
      x.end -= x.size() > 1 && words.is(x.end - 1, {"asc", "desc"}) ? 1 : 0;
      result.push_back({expression(x), words.is(x.end, "desc")});
    }
    return result;
  };
  for (const auto x : words.split(block.list)) {
    const auto value = expression(words.without_alias(x));
    const auto bare = unwrapped(value);
    const auto name = value.size() < x.size() ? words.name(x.end - 1)
                      : is_column(bare)       ? bare.back().inner
                                              : words.raw(x);
    const auto is_star = words.is(x.end - 1, "*") && (x.size() == 1 || is_column(value));
    to.items.push_back({part(x), value, lower_case(name), is_star});
  }
  to.from = part(block.from);
  to.where = part(block.where);
  to.grouping = part(block.group);
  to.having = expression(block.having);
  to.paging = part(block.limit);
  to.locking = part(block.lock);
  to.groups = terms(block.group);
  to.order = terms(block.order);
}

} // namespace

std::string clauses::with_limit(std::uint64_t count) const {
  auto result = text;
  const auto offset_of = [this](const token& x) {
    return static_cast<std::size_t>(x.raw.data() - text.data());
  };
  const auto erase = [&](const token& x) {
    result.replace(offset_of(x), x.raw.size(), x.raw.size(), ' ');
  };
  std::ranges::for_each(paging, erase);
  for (const auto* x = all.data(); x != items.front().written.data(); ++x)
    if (x->is("sql_calc_found_rows"))
      erase(*x);
  const auto& last = all[all.size() - locking.size() - 1];
  return result.insert(
    offset_of(last) + last.raw.size(), fmt::format(" LIMIT {} ", count));
}

std::variant<sql_error, std::unique_ptr<clauses>> read_clauses(const merge_query& x) {
  auto result = std::make_unique<clauses>(x);
  const auto& words = result->words;
  const auto tree = planning::read_sql_query({words, sharding_map{}}, {0, words.size()});
  if (
    !tree || words.is_shortened() || !has_only_known_clauses(words, tree->blocks.front()))
    return cannot_merge("a SELECT of this form", "Check its syntax");
  const auto& block = tree->blocks.front();
  const auto has = [&words](planning::range range, planning::keyword word) {
    return words.find(range, {word}) != range.end;
  };
  if (has(block.group, "with") || has(block.order, "with"))
    return cannot_merge("WITH ROLLUP", "Ask for the totals in a statement of their own");
  const auto limit = read_limit(words, block);
  if (!limit)
    return cannot_merge("this LIMIT", "Write it with numbers and without ROWS EXAMINED");
  result->limit = *limit;
  result->options = optimizer_hints(words);
  if (lower_case(result->options).find("set_var") != std::string::npos)
    return cannot_merge("a SELECT with SET_VAR", "Set the variable in the session");
  if (has({0, block.list.first}, "straight_join"))
    result->options += "STRAIGHT_JOIN ";
  result->counts_all = has({0, block.list.first}, "sql_calc_found_rows");
  result->is_distinct = block.is_distinct;
  for (const auto& each : tree->sources)
    if (each.block == 0)
      result->sources.push_back(source_of(each, x.database));
  take_expressions(*result, block);
  return result;
}

sql_error cannot_merge(std::string_view what, std::string_view remedy) {
  return sql_refusal(
    fmt::format("troupe cannot merge {} from several slots", what),
    remedy.empty() ? std::string{"Give the key one value in WHERE"}
                   : fmt::format("{}, or give the key one value in WHERE", remedy));
}

} // namespace troupe::sql::merging
