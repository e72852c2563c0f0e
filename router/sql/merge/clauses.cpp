#include "router/sql/merge/clauses.hpp"

#include "actors/base/text.hpp"
#include "router/sql/protocol/failures.hpp"
#include "router/sql/protocol/vocabulary.hpp"
#include "router/sql/syntax/query.hpp"

#include <algorithm>
#include <initializer_list>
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

source source_of(const planning::table_source& x, const sharded_database& database) {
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

bool is_one_of(const lexeme& x, std::initializer_list<std::string_view> words) {
  return std::ranges::any_of(words, [&x](std::string_view word) { return x.is(word); });
}

/// Tells names from keywords by their position: an operand is due, or an operator.
class role_marker {
public:
  explicit role_marker(std::span<token> xs) : xs_{xs} {}

  void run() {
    while (at_ < xs_.size()) {
      if (xs_[at_].what == lexeme::kind::symbol)
        take_sign();
      else if (wants_operand_)
        take_operand();
      else
        take_operator();
      ++at_;
    }
  }

private:
  struct level {
    std::size_t begin = 0;
    bool is_case = false;
    bool takes_type = false; // CONVERT(x, type)
    std::size_t betweens = 0;
  };

  [[nodiscard]] const token& ahead(std::size_t count) const {
    static const auto none = token{};
    return at_ + count < xs_.size() ? xs_[at_ + count] : none;
  }

  void open_bracket() {
    if (const auto& x = xs_[at_]; x.role == token::use::subquery) {
      at_ += x.size - 1;
      wants_operand_ = false;
      return;
    }
    const auto& before = xs_[at_ == 0 ? 0 : at_ - 1];
    levels_.push_back({.begin = at_, .takes_type = before.is("convert")});
    wants_operand_
      = !is_one_of(before, {"extract", "timestampadd", "timestampdiff", "get_format"});
  }

  void take_sign() {
    auto& x = xs_[at_];
    if (x.is("(")) {
      open_bracket();
    } else if (x.is(")")) {
      while (levels_.back().is_case)
        levels_.pop_back();
      if (levels_.size() > 1)
        levels_.pop_back();
      wants_operand_ = false;
    } else if (x.is(",")) {
      x.role = token::use::separator;
      wants_operand_ = !levels_.back().takes_type;
    } else {
      // `{d '2020-01-01'}` has a keyword first.
      at_ += x.is("{") && ahead(1).is_name() ? 1 : 0;
      wants_operand_ = !x.is("?") && !x.is("}") && !(x.is("*") && wants_operand_);
    }
  }

  void take_name() {
    auto& x = xs_[at_];
    auto size = std::size_t{1};
    while (ahead(size).is(".") && (ahead(size + 1).is_name() || ahead(size + 1).is("*")))
      size += 2;
    const auto last = at_ + size - 1;
    if (ahead(size).is("(")) {
      x.role = size == 1 && is_aggregate(x.id) ? token::use::aggregate : token::use::call;
      x.size = size + ahead(size).size;
    } else {
      x.role = token::use::column;
      x.size = size;
    }
    at_ = last;
  }

  void take_operand() {
    auto& x = xs_[at_];
    if (x.is("case")) {
      levels_.push_back({.begin = at_, .is_case = true});
    } else if (x.is("when")) {
      x.role = token::use::separator;
    } else if (!is_one_of(
                 x, {"not", "binary", "distinct", "distinctrow", "all", "leading",
                     "trailing", "both", "from", "interval"})) {
      wants_operand_ = false;
      if (is_prefix())
        ++at_;
      else if (x.is_name() && (ahead(1).is("(") || !is_constant(x)))
        take_name();
    }
  }

  [[nodiscard]] bool is_prefix() const {
    const auto& x = xs_[at_];
    const auto& next = ahead(1);
    if (x.what != lexeme::kind::name)
      return false;
    if (x.raw.starts_with('_') && next.what == lexeme::kind::number)
      return true;
    if (x.raw.starts_with('_') && is_one_of(next, {"x", "b"}))
      return ahead(2).what == lexeme::kind::text;
    return next.what == lexeme::kind::text
           && (x.raw.starts_with('_') || is_one_of(x, {"date", "time", "timestamp"})
               || (!next.is_spaced && is_one_of(x, {"x", "b", "n"})));
  }

  static bool is_constant(const token& x) {
    return is_one_of(
      x, {"null", "true", "false", "current_date", "current_time", "current_timestamp",
          "current_user", "current_role", "localtime", "localtimestamp", "utc_date",
          "utc_time", "utc_timestamp"});
  }

  void take_operator() {
    auto& x = xs_[at_];
    auto& here = levels_.back();
    wants_operand_ = true;
    if (x.is("and") && here.betweens > 0) {
      --here.betweens;
    } else if (is_one_of(x, {"and", "or", "xor", "when", "then", "else"})) {
      x.role = token::use::separator;
    } else if (x.is("between")) {
      ++here.betweens;
    } else if (!is_one_of(
                 x, {"div", "mod", "like", "rlike", "regexp", "in", "escape", "from",
                     "for", "by"})) {
      wants_operand_ = false;
    }
    if (x.is("end") && here.is_case) {
      xs_[here.begin].size = at_ + 1 - here.begin;
      levels_.pop_back();
    }
  }

  std::span<token> xs_;
  std::size_t at_ = 0;
  bool wants_operand_ = true;
  std::vector<level> levels_{level{}};
};

} // namespace

std::vector<token> tokens_of(const planning::token_list& words) {
  auto result = std::vector<token>{};
  for (auto i = std::size_t{0}; i < words.size(); ++i)
    result.push_back(
      {{words[i].what, words.raw(i), words.name(i), words[i].id},
       words[i].opens_query ? token::use::subquery : token::use::other,
       !words.touches(i - 1),
       words.is(i, "(") ? words.after(i) - i : 1});
  return result;
}

void mark_roles(std::span<token> xs) { role_marker{xs}.run(); }

std::string print(tokens xs) {
  auto result = std::string{};
  for (const auto& x : xs) {
    if (x.is_spaced && !result.empty())
      result += ' ';
    result += x.raw;
  }
  return result;
}

std::vector<tokens> split_list(tokens xs) {
  auto result = std::vector<tokens>{};
  auto begin = std::size_t{0};
  for (auto i = std::size_t{0}; i < xs.size(); i += xs[i].size)
    if (xs[i].is(",")) {
      result.push_back(xs.subspan(begin, i - begin));
      begin = i + 1;
    }
  result.push_back(xs.subspan(begin));
  return result;
}

tokens unwrapped(tokens xs) {
  while (xs.size() > 1) {
    const auto& first = xs.front();
    if (first.is("+")) {
      xs = xs.subspan(1);
      continue;
    }
    if (!first.is("(") || first.size != xs.size() || first.role == token::use::subquery)
      break;
    const auto inner = xs.subspan(1, xs.size() - 2);
    if (inner.empty() || split_list(inner).size() > 1)
      break;
    xs = inner;
  }
  return xs;
}

bool has_role(tokens xs, token::use role) {
  return std::ranges::any_of(xs, [role](const token& x) { return x.role == role; });
}

bool reads_rows(tokens xs) {
  return has_role(xs, token::use::column) || has_role(xs, token::use::subquery)
         || has_role(xs, token::use::aggregate);
}

bool is_column(tokens xs) {
  return !xs.empty() && xs.front().role == token::use::column
         && xs.front().size == xs.size();
}

std::string name_of(const lexeme& x) { return lower_case(x.inner); }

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
  const auto tree = planning::parse_query({words, sharding_map{}}, {0, words.size()});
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
