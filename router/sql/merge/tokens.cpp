#include "router/sql/merge/tokens.hpp"

#include <algorithm>
#include <initializer_list>

namespace troupe::router::merging {

namespace {

bool is_one_of(const sql_word& x, std::initializer_list<std::string_view> words) {
  return std::ranges::any_of(words, [&x](std::string_view word) { return x.is(word); });
}

/// Tells names from keywords by their position: an operand is due, or an operator.
class role_marker {
public:
  explicit role_marker(std::span<token> xs) : xs_{xs} {}

  void run() {
    while (at_ < xs_.size()) {
      if (xs_[at_].what == sql_word::kind::sign)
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
    std::size_t intervals = 0;
  };

  [[nodiscard]] const token& ahead(std::size_t count) const {
    static const auto none = token{};
    return at_ + count < xs_.size() ? xs_[at_ + count] : none;
  }

  void open_bracket() {
    auto& x = xs_[at_];
    if (is_one_of(ahead(1), {"select", "with", "table"})) {
      x.role = token::use::subquery;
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
      x.role = size == 1 && is_aggregate(x) ? token::use::aggregate : token::use::call;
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
    } else if (x.is("interval")) {
      const auto is_call
        = ahead(1).is("(")
          && split_list(xs_.subspan(at_ + 2, ahead(1).size - 2)).size() > 1;
      levels_.back().intervals += is_call ? 0 : 1;
    } else if (!is_one_of(
                 x, {"not", "binary", "distinct", "distinctrow", "all", "leading",
                     "trailing", "both", "from"})) {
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
    if (x.what != sql_word::kind::name)
      return false;
    if (x.raw.starts_with('_') && next.what == sql_word::kind::number)
      return true;
    if (x.raw.starts_with('_') && is_one_of(next, {"x", "b"}))
      return ahead(2).what == sql_word::kind::text;
    return next.what == sql_word::kind::text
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
      take_suffix();
    }
  }

  void take_suffix() {
    auto& x = xs_[at_];
    auto& here = levels_.back();
    const auto& before = xs_[at_ - 1];
    if (x.is("end") && here.is_case) {
      xs_[here.begin].size = at_ + 1 - here.begin;
      levels_.pop_back();
    } else if (x.is("collate")) {
      at_ += ahead(1).what == sql_word::kind::sign ? 0 : 1;
    } else if (x.what == sql_word::kind::name && here.intervals > 0) {
      --here.intervals;
    } else if (x.what == sql_word::kind::text) {
      // Adjacent texts are one literal.
      x.role
        = before.what == sql_word::kind::text ? token::use::other : token::use::stray;
    } else if (x.is_name() && !before.is("is") && !before.is("not")) {
      x.role = token::use::stray;
    }
  }

  std::span<token> xs_;
  std::size_t at_ = 0;
  bool wants_operand_ = true;
  std::vector<level> levels_{level{}};
};

} // namespace

std::optional<std::vector<token>>
read_tokens(std::string_view text, const sql_syntax& syntax) {
  auto result = std::vector<token>{};
  auto open = std::vector<std::size_t>{};
  auto words = sql_words{text, syntax};
  const auto* end = text.data();
  for (auto x = words.next(); x.what != sql_word::kind::end; x = words.next()) {
    if (x.is(";"))
      break;
    auto next = token{x};
    next.is_spaced = x.raw.data() != end;
    end = x.raw.data() + x.raw.size();
    if (x.is_name() && !result.empty() && result.back().is("."))
      next.id = 0; // It is no keyword.
    if (x.is("("))
      open.push_back(result.size());
    result.push_back(next);
    if (!x.is(")"))
      continue;
    if (open.empty())
      return std::nullopt;
    result[open.back()].size = result.size() - open.back();
    open.pop_back();
  }
  if (!open.empty() || words.is_cut())
    return std::nullopt;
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

bool is_aggregate(const sql_word& x) {
  return is_one_of(
    x, {"count", "sum", "avg", "min", "max", "bit_and", "bit_or", "bit_xor",
        "group_concat", "json_arrayagg", "json_objectagg", "st_collect", "std", "stddev",
        "stddev_pop", "stddev_samp", "variance", "var_pop", "var_samp"});
}

std::string name_of(const sql_word& x) {
  auto result = std::string{};
  const auto is_quoted = x.what != sql_word::kind::name && !x.raw.empty();
  for (auto i = std::size_t{0}; i < x.inner.size(); ++i) {
    result += x.inner[i];
    if (
      is_quoted && x.inner[i] == x.raw.front()
      && x.inner.substr(i + 1).starts_with(x.inner[i]))
      ++i;
  }
  return lower_case(result);
}

std::string lower_case(std::string_view text) {
  auto result = std::string{text};
  for (auto& x : result)
    x = x >= 'A' && x <= 'Z' ? static_cast<char>(x | 0x20) : x;
  return result;
}

} // namespace troupe::router::merging
