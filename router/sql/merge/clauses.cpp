#include "router/sql/merge/clauses.hpp"

#include "router/sql/map/refusal.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::merging {

namespace {

// In the order in which a statement has them.
enum class clause : std::uint8_t {
  items,
  from,
  where,
  group,
  having,
  order,
  limit,
  lock
};

sql_error unreadable_select() {
  return cannot_merge("a SELECT of this form", "Check its syntax");
}

class clause_reader {
public:
  clause_reader(clauses& to, const sql_syntax& syntax) : to_{to}, syntax_{syntax} {}

  std::optional<sql_error> run() {
    if (!word(0).is("select"))
      return unreadable_select();
    read_hints();
    find_clauses(read_options());
    if (failure_)
      return failure_;
    read_items();
    to_.from = behind(clause::from, 1);
    to_.where = behind(clause::where, 0);
    to_.grouping = behind(clause::group, 0);
    to_.paging = behind(clause::limit, 0);
    to_.locking = behind(clause::lock, 0);
    if (!behind(clause::having, 0).empty())
      to_.having = expression(behind(clause::having, 1));
    to_.groups = read_terms(clause::group);
    to_.order = read_terms(clause::order);
    if (to_.from.empty() || (!to_.paging.empty() && !read_limit()))
      fail(unreadable_select());
    return failure_;
  }

private:
  void fail(sql_error x) {
    if (!failure_)
      failure_ = std::move(x);
  }

  [[nodiscard]] const token& word(std::size_t at) const {
    static const auto none = token{};
    return at < to_.all.size() ? to_.all[at] : none;
  }

  [[nodiscard]] tokens behind(clause which, std::size_t keywords) const {
    const auto xs = parts_[static_cast<std::size_t>(which)];
    return xs.subspan(std::min(keywords, xs.size()));
  }

  void read_hints() {
    if (!syntax_.is_mysql || to_.all.size() < 2)
      return;
    auto gap = std::string_view{word(0).raw.end(), word(1).raw.begin()};
    gap.remove_prefix(std::min(gap.size(), gap.find_first_not_of(" \t\r\n")));
    const auto end = gap.find("*/");
    if (!gap.starts_with("/*+") || end == gap.npos)
      return;
    to_.options = fmt::format("{} ", gap.substr(0, end + 2));
    if (lower_case(to_.options).find("set_var") != std::string::npos)
      fail(cannot_merge("a SELECT with SET_VAR", "Set the variable in the session"));
  }

  std::size_t read_options() {
    for (auto at = std::size_t{1};; ++at)
      switch (word(at).id) {
        case sql_id("distinct"):
        case sql_id("distinctrow"):
          to_.is_distinct = true;
          break;
        case sql_id("sql_calc_found_rows"):
          to_.counts_all = true;
          break;
        case sql_id("straight_join"):
          to_.options += "STRAIGHT_JOIN ";
          break;
        case sql_id("all"):
        case sql_id("high_priority"):
        case sql_id("sql_small_result"):
        case sql_id("sql_big_result"):
        case sql_id("sql_buffer_result"):
        case sql_id("sql_cache"):
        case sql_id("sql_no_cache"):
          break;
        default:
          return at;
      }
  }

  [[nodiscard]] std::optional<clause> clause_at(std::size_t at) const {
    const auto when
      = [](bool is_so, clause x) { return is_so ? std::optional{x} : std::nullopt; };
    const auto& next = word(at + 1);
    const auto is_by = next.is("by") && !word(at - 1).is("for"); // Not an index hint.
    switch (word(at).id) {
      case sql_id("from"):
        return clause::from;
      case sql_id("where"):
        return clause::where;
      case sql_id("group"):
        return when(is_by, clause::group);
      case sql_id("having"):
        return clause::having;
      case sql_id("order"):
        return when(is_by, clause::order);
      case sql_id("limit"):
      case sql_id("fetch"):
        return clause::limit;
      case sql_id("offset"):
        return when(word(at + 2).is("row") || word(at + 2).is("rows"), clause::limit);
      case sql_id("for"):
        return when(next.is("update") || next.is("share"), clause::lock);
      case sql_id("lock"):
        return clause::lock;
      default:
        return std::nullopt;
    }
  }

  void check_outer_word(std::size_t at) {
    const auto& x = word(at);
    if (x.is("with") && (word(at + 1).is("rollup") || word(at + 1).is("cube")))
      fail(cannot_merge("WITH ROLLUP", "Ask for the totals in a statement of their own"));
    if (x.is("window") && word(at + 2).is("as") && word(at + 3).is("("))
      fail(cannot_merge("window functions"));
    if (x.is("rows") && word(at + 1).is("examined"))
      fail(cannot_merge("LIMIT ROWS EXAMINED", "Use max_statement_time"));
    for (const auto* name : {"INTO", "PROCEDURE", "UNION", "EXCEPT", "INTERSECT"})
      if (x.is(name))
        fail(cannot_merge(fmt::format("a SELECT with {}", name)));
    if (x.is("rownum") && word(at + 1).is("("))
      fail(cannot_merge("ROWNUM()", "Use LIMIT"));
  }

  void find_clauses(std::size_t begin) {
    auto current = clause::items;
    const auto close = [&](std::size_t end) {
      parts_[static_cast<std::size_t>(current)]
        = tokens{to_.all}.subspan(begin, end - begin);
      begin = end;
    };
    for (auto at = begin; at < to_.all.size(); at += word(at).size) {
      check_outer_word(at);
      const auto next = clause_at(at);
      if (next > current) {
        close(at);
        current = *next;
      } else if (next && *next < current) {
        fail(unreadable_select());
      }
    }
    close(to_.all.size());
  }

  /// Without a table, its aggregates belong to the outer query.
  void check_subquery(tokens xs) {
    auto has_aggregate = false;
    for (auto i = std::size_t{1}; i + 1 < xs.size(); ++i) {
      if (xs[i].is("from"))
        return;
      has_aggregate |= is_aggregate(xs[i]) && xs[i + 1].is("(");
    }
    if (has_aggregate)
      fail(
        cannot_merge("an aggregate in a subquery without FROM", "Remove the subquery"));
  }

  tokens expression(tokens xs) {
    if (xs.empty()) {
      fail(unreadable_select());
      return xs;
    }
    mark_roles({to_.all.data() + (xs.data() - to_.all.data()), xs.size()});
    for (auto i = std::size_t{0}; i < xs.size(); ++i) {
      const auto is_last = i + 1 == xs.size();
      if (xs[i].role == token::use::subquery) {
        check_subquery(xs.subspan(i, xs[i].size));
        i += xs[i].size - 1;
      } else if (xs[i].is("over") && xs[i].role == token::use::stray && !is_last) {
        fail(cannot_merge("window functions"));
      } else if (xs[i].is(":") && !is_last && xs[i + 1].is("=")) {
        fail(cannot_merge("assignments to variables"));
      } else if (xs[i].role == token::use::call) {
        check_call(xs.subspan(i, xs[i].size));
      }
    }
    return xs;
  }

  void check_call(tokens xs) {
    if (xs.front().is("rownum"))
      fail(cannot_merge("ROWNUM()", "Use LIMIT"));
    if (xs.front().is("rollup"))
      fail(cannot_merge("ROLLUP", "Ask for the totals in a statement of their own"));
    if (xs.front().is("rand") && xs.size() > 3)
      fail(
        cannot_merge("RAND() with a seed", "Use a hash such as CRC32(CONCAT(id, seed))"));
  }

  void read_items() {
    for (const auto xs : split_list(behind(clause::items, 0))) {
      auto item = select_item{.written = expression(xs), .value = xs};
      if (failure_)
        return;
      item.is_star = xs.back().is("*") && (xs.size() == 1 || is_column(xs));
      if (xs.size() > 1 && xs.back().role == token::use::stray) {
        const auto has_as = xs.size() > 2 && xs[xs.size() - 2].is("as");
        item.value = xs.first(xs.size() - (has_as ? 2 : 1));
        item.name = name_of(xs.back());
      } else if (const auto value = unwrapped(xs); is_column(value)) {
        item.name = name_of(value.back());
      } else {
        item.name = lower_case({xs.front().raw.begin(), xs.back().raw.end()});
      }
      to_.items.push_back(std::move(item));
    }
  }

  std::vector<sort_term> read_terms(clause which) {
    auto result = std::vector<sort_term>{};
    if (behind(which, 0).empty())
      return result;
    for (auto xs : split_list(behind(which, 2))) {
      const auto descends = !xs.empty() && xs.back().is("desc");
      if (descends || (!xs.empty() && xs.back().is("asc")))
        xs = xs.first(xs.size() - 1);
      result.push_back({expression(xs), descends});
    }
    return result;
  }

  bool skip(std::string_view one, std::string_view other = {}) {
    if (rest_.empty() || (!rest_.front().is(one) && !rest_.front().is(other)))
      return false;
    rest_ = rest_.subspan(1);
    return true;
  }

  bool read_count(std::uint64_t& to) {
    if (skip("?")) {
      to_.limit.is_faulty = true;
      return true;
    }
    if (rest_.empty())
      return false;
    const auto raw = rest_.front().raw;
    const auto [end, error] = std::from_chars(raw.data(), raw.data() + raw.size(), to);
    if (error != std::errc{} || end != raw.data() + raw.size())
      return false;
    rest_ = rest_.subspan(1);
    return true;
  }

  bool read_fetch() {
    auto& limit = to_.limit;
    limit.is_faulty = syntax_.is_mysql;
    if (skip("offset") && !(read_count(limit.offset) && skip("row", "rows")))
      return false;
    if (!skip("fetch"))
      return rest_.empty();
    if (!skip("first", "next"))
      return false;
    if (!read_count(limit.count))
      limit.count = 1;
    if (!skip("row", "rows"))
      return false;
    limit.has_ties = skip("with");
    limit.is_faulty |= limit.has_ties && to_.order.empty();
    return skip(limit.has_ties ? "ties" : "only") && rest_.empty();
  }

  bool read_limit() {
    auto& limit = to_.limit;
    limit.is_written = true;
    rest_ = to_.paging;
    if (!skip("limit"))
      return read_fetch();
    if (!read_count(limit.count))
      return false;
    if (skip(",")) {
      limit.offset = limit.count;
      return read_count(limit.count) && rest_.empty();
    }
    return (!skip("offset") || read_count(limit.offset)) && rest_.empty();
  }

  clauses& to_;
  sql_syntax syntax_;
  std::array<tokens, static_cast<std::size_t>(clause::lock) + 1> parts_{};
  tokens rest_; // Of the limit.
  std::optional<sql_error> failure_;
};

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

std::variant<sql_error, std::unique_ptr<clauses>>
read_clauses(std::string_view text, const sql_syntax& syntax) {
  auto result = std::make_unique<clauses>();
  result->text = text;
  auto all = read_tokens(result->text, syntax);
  if (!all)
    return unreadable_select();
  result->all = std::move(*all);
  if (auto failure = clause_reader{*result, syntax}.run())
    return std::move(*failure);
  return result;
}

sql_error cannot_merge(std::string_view what, std::string_view remedy) {
  return sql_refusal(
    fmt::format("troupe cannot merge {} from several slots", what),
    remedy.empty() ? std::string{"Give the key one value in WHERE"}
                   : fmt::format("{}, or give the key one value in WHERE", remedy));
}

} // namespace troupe::router::merging
