#include "router/sql/merge/tokens.hpp"

#include "actors/base/text.hpp"
#include "router/sql/protocol/vocabulary.hpp"

#include <algorithm>
#include <initializer_list>

namespace troupe::sql::merging {

namespace {

bool is_one_of(const lexeme& x, std::initializer_list<std::string_view> words) {
  return std::ranges::any_of(words, [&x](std::string_view word) { return x.is(word); });
}

/// Tells names from keywords by their position: an operand is due, or an operator.
class role_marker {
public:
  explicit role_marker(std::span<token> xs) : xs_{xs} {}

  void run() {
    while (at_ < xs_.size()) {
      if (xs_[at_].what == lexeme::kind::sign)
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
      x.role
        = size == 1 && is_sql_aggregate(x.id) ? token::use::aggregate : token::use::call;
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

} // namespace troupe::sql::merging
