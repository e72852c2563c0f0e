#include "router/sql/merge/shape.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql::merging {

namespace {

constexpr std::size_t formula_depth_max = 64;

// Servers take about 1,000 columns in a temporary table, and an operand may need three.
constexpr std::size_t operands_max = 300;

// The same ones may be written several times.
constexpr std::size_t terms_max = 4 * operands_max;

sql_error too_many_terms() {
  return cannot_merge(
    fmt::format("more than {} keys and aggregates", operands_max), "Select fewer");
}

bool has_word(tokens xs, std::string_view word) {
  return std::ranges::any_of(xs, [word](const token& x) { return x.is(word); });
}

/// What is within the brackets of a call.
tokens arguments_of(tokens call) {
  const auto open = std::ranges::find_if(call, [](const token& x) { return x.is("("); });
  return {open + 1, call.end() - 1};
}

class shape_maker {
public:
  shape_maker(
    const clauses& select, const std::vector<select_item>& items,
    const known_columns& columns)
      : select_{select}, items_{items}, sources_{select.sources},
        is_mysql_{select.words.syntax().is_mysql}, names_{items, select.from, columns} {}

  std::variant<sql_error, shape> run() {
    // Each name is looked for among all items.
    if (select_.groups.size() + select_.order.size() > terms_max)
      return too_many_terms();
    resolve();
    if (names_.failure())
      return *names_.failure();
    if (groups_.size() + order_.size() + aggregates_.size() > terms_max)
      return too_many_terms();
    has_left_join_ = has_word(select_.from, "left");
    has_right_join_ = has_word(select_.from, "right");
    const auto is_local = std::ranges::any_of(
      groups_, [this](const sort_term& x) { return is_key(x.value, true); });
    to_.has_join = sources_.size() > 1;
    to_.has_groups = !groups_.empty() || !aggregates_.empty();
    to_.regroups = to_.has_groups && !is_local;
    to_.is_one_group = to_.regroups && groups_.empty();
    to_.has_guessed = names_.has_guessed();
    counts_in_slots_ = std::ranges::all_of(
      aggregates_, [this](tokens x) { return is_whole_in_slots(x); });
    add_formulas();
    if (to_.operands.size() > operands_max)
      fail(too_many_terms());
    if (failure_)
      return std::move(*failure_);
    return std::move(to_);
  }

private:
  void fail(sql_error x) {
    if (!failure_)
      failure_ = std::move(x);
  }

  void find_aggregates(tokens xs) {
    for (auto i = std::size_t{0}; i < xs.size(); ++i)
      if (xs[i].role == token::use::aggregate) {
        aggregates_.push_back(xs.subspan(i, xs[i].size));
        i += xs[i].size - 1;
      }
  }

  void resolve() {
    for (auto i = std::size_t{0}; i < items_.size(); ++i) {
      find_aggregates(items_[i].value);
      item_of_.emplace(print(unwrapped(items_[i].value)), i);
    }
    if (select_.is_distinct)
      for (const auto& x : items_)
        names_.use_item(unwrapped(x.value));
    for (const auto& x : select_.groups)
      groups_.push_back({names_.group_term(x.value), x.descends});
    find_aggregates(select_.having);
    for (const auto& x : select_.order) {
      const auto value = names_.order_term(x.value);
      find_aggregates(x.value);
      // A number may be the position of a column for which a star stands so far.
      const auto is_position = std::ranges::any_of(items_, &select_item::is_star);
      if (reads_rows(value) || has_role(value, token::use::call) || is_position)
        order_.push_back({value, x.descends});
    }
    if (select_.order.empty() && !is_mysql_)
      order_ = groups_;
  }

  /// Whether equal values of the expression are all in one slot.
  [[nodiscard]] bool is_key(tokens xs, bool counts_null) const {
    xs = unwrapped(xs);
    if (!is_column(xs))
      return false;
    const auto name = name_of(xs.back());
    const auto alias = xs.size() > 2 ? name_of(xs[xs.size() - 3]) : std::string{};
    const auto has_it = [&](const source& x) {
      if (!alias.empty())
        return x.alias == alias;
      return x.columns.empty() || has_element(x.columns, name);
    };
    const auto found = std::ranges::find_if(sources_, has_it);
    if (found == sources_.end() || found->key != name)
      return false;
    if (!alias.empty() && std::ranges::count_if(sources_, has_it) > 1)
      return false;
    // An outer join gives the key NULL in each slot.
    return !(has_right_join_ && (counts_null || alias.empty()))
           && !(counts_null && found != sources_.begin() && has_left_join_);
  }

  static bool is_distinct(tokens call) {
    return call[2].is("distinct") && !call[0].is("min") && !call[0].is("max");
  }

  [[nodiscard]] bool is_whole_in_slots(tokens call) const {
    return !is_distinct(call)
           || std::ranges::any_of(
             split_list(arguments_of(call).subspan(1)),
             [this](tokens x) { return is_key(x, false); });
  }

  std::size_t add_operand(std::string text, operand::kind what, tokens from) {
    const auto [found, is_new] = operand_of_.emplace(text, to_.operands.size());
    if (!is_new)
      return found->second;
    const auto item = item_of_.find(text);
    to_.operands.push_back({
      .text = std::move(text),
      .what = what,
      .item = item == item_of_.end() ? std::nullopt : std::optional{item->second},
      .is_column = is_column(from),
      .has_aggregate
      = what != operand::kind::plain || has_role(from, token::use::aggregate),
      .may_hide_digits = has_word(from, "/") || has_word(from, "avg"),
    });
    return found->second;
  }

  std::size_t add_plain(tokens xs) {
    xs = unwrapped(xs);
    auto what = operand::kind::plain;
    if (!xs.empty() && xs[0].size == xs.size() && (xs[0].is("min") || xs[0].is("max")))
      what = xs[0].role == token::use::aggregate ? operand::kind::extreme : what;
    return add_operand(print(xs), what, xs);
  }

  piece distinct_piece(tokens call) {
    auto result = piece{piece::kind::distinct_count};
    if (!call[0].is("count"))
      result = {piece::kind::distinct_sum, call[0].is("sum") ? "SUM" : "AVG"};
    for (const auto xs : split_list(arguments_of(call).subspan(1))) {
      result.operands.push_back(add_plain(xs));
      to_.operands[result.operands.back()].is_grouped = true;
    }
    to_.groups_finer = true;
    return result;
  }

  piece aggregate_piece(tokens call) {
    using enum operand::kind;
    const auto arguments = arguments_of(call);
    const auto name = std::string{call[0].raw};
    const auto has_prefix = call[2].is("distinct") || call[2].is("all");
    const auto value = unwrapped(arguments.subspan(has_prefix ? 1 : 0));
    const auto other = [&](std::string_view function, operand::kind what) {
      const auto i = add_operand(
        function == name ? print(call)
                         : fmt::format("{}({})", function, print(arguments)),
        what, value);
      if (to_.operands[i].may_hide_digits && !is_distinct(call))
        to_.operands[i].with_all_digits
          = fmt::format("{}(({}) + {})", function, print(value), wide_zero);
      return i;
    };
    const auto same = [&](operand::kind what) { return other(name, what); };
    const auto adds = call[0].is("count") || call[0].is("sum") || call[0].is("avg");
    if (adds && is_distinct(call) && !counts_in_slots_)
      return distinct_piece(call);
    switch (call[0].id) {
      case sql_id("count"):
        return {piece::kind::count, {}, {same(count)}};
      case sql_id("sum"):
        return {piece::kind::sum, {}, {same(sum)}};
      case sql_id("avg"):
        return {piece::kind::average, {}, {other("SUM", sum), other("COUNT", count)}};
      case sql_id("min"):
      case sql_id("max"):
        return {piece::kind::extreme, name, {same(extreme)}};
      case sql_id("bit_and"):
      case sql_id("bit_or"):
      case sql_id("bit_xor"):
        return {piece::kind::bits, name, {same(bits)}};
      default:
        fail(cannot_merge(fmt::format("{}()", name), "Add the key to GROUP BY"));
        return {};
    }
  }

  static void add_text(formula& to, tokens xs) {
    if (xs.empty())
      return;
    const auto is_spaced = xs.front().is_spaced && !to.pieces.empty();
    if (to.pieces.empty() || to.pieces.back().what != piece::kind::text)
      to.pieces.emplace_back();
    to.pieces.back().text.append(is_spaced ? " " : "").append(print(xs));
  }

  static void add_piece(formula& to, tokens xs, piece x) {
    if (xs.front().is_spaced && !to.pieces.empty())
      to.pieces.push_back({.text = " "});
    to.pieces.push_back(std::move(x));
  }

  void add_any(formula& to, tokens xs) {
    add_piece(to, xs, {piece::kind::any, {}, {add_plain(xs)}});
    to_.skips_empty_slots = true;
  }

  /// Adds a column, a call, a bracket, a CASE or a single word.
  void add_atom(formula& to, tokens xs, std::size_t depth) {
    const auto& first = xs.front();
    if (first.role == token::use::aggregate)
      return add_piece(to, xs, aggregate_piece(xs));
    if (!reads_rows(xs))
      return add_text(to, xs);
    const auto is_list = first.is("(") && first.role != token::use::subquery;
    if (!has_role(xs, token::use::aggregate) && !is_list && !first.is("row"))
      return add_any(to, xs);
    if (depth > formula_depth_max)
      return fail(cannot_merge("an expression with so many levels", "Simplify it"));
    const auto is_call = first.role == token::use::call;
    const auto inner = is_call ? arguments_of(xs) : xs.subspan(1, xs.size() - 2);
    if (
      is_mysql_ && has_word(inner, "avg")
      && (has_word(inner, "signed") || has_word(inner, "unsigned")))
      fail(cannot_merge(
        "AVG that is cast to an integer", "Use ROUND()")); // It rounds to even.
    to.has_calls |= is_call;
    to.makes_json |= is_call && name_of(first).starts_with("json_");
    add_text(to, {xs.begin(), inner.begin()});
    add_list(to, inner, depth + 1);
    if (first.is("round") && inner.size() > 2 && inner[0].role == token::use::aggregate)
      mark_rounded(to, inner);
    add_text(to, xs.last(1));
  }

  static void mark_rounded(formula& to, tokens arguments) {
    if (
      arguments[0].size + 2 == arguments.size() && to.pieces.size() > 1
      && arguments[arguments.size() - 2].is(",")
      && arguments.back().what == lexeme::kind::number)
      to.pieces[to.pieces.size() - 2].is_rounded = true;
  }

  /// The slots compute as much of it as they can, because only they have the real types.
  void add_segment(formula& to, tokens xs, std::size_t depth) {
    if (!reads_rows(xs))
      return add_text(to, xs);
    const auto is_row = xs[0].size == xs.size() && (xs[0].is("(") || xs[0].is("row"));
    if (!has_role(xs, token::use::aggregate) && !xs[0].is("interval") && !is_row)
      return add_any(to, xs);
    for (auto i = std::size_t{0}; i < xs.size(); i += xs[i].size) {
      const auto atom = xs.subspan(i, xs[i].size);
      const auto rest = xs.subspan(i + atom.size());
      const auto is_set = i > 0 && (xs[i - 1].is("in") || xs[i - 1].is("all"));
      if (
        (is_set
         && has_role(
           atom.first(std::min(atom.size(), std::size_t{2})), token::use::subquery))
        || (atom.size() > 1 && (xs[i].is("any") || xs[i].is("some"))))
        fail(cannot_merge(
          "an aggregate beside IN, ANY or ALL with a subquery", "Use a join"));
      const auto is_path = rest.size() > 1 && rest[0].is("-") && rest[1].is(">");
      if (is_path || xs[i].is("against") || xs[i].is("of"))
        fail(cannot_merge(
          "this operator beside an aggregate", "Put it and its operands in brackets"));
      add_atom(to, atom, depth);
    }
  }

  void add_list(formula& to, tokens xs, std::size_t depth) {
    auto begin = std::size_t{0};
    for (auto i = std::size_t{0}; i < xs.size(); i += xs[i].size)
      if (xs[i].role == token::use::separator) {
        add_segment(to, xs.subspan(begin, i - begin), depth);
        add_text(to, xs.subspan(i, 1));
        begin = i + 1;
      }
    add_segment(to, xs.subspan(begin), depth);
  }

  formula make_formula(tokens xs, bool may_be_choice = true) {
    auto result = formula{};
    xs = unwrapped(xs);
    if (to_.regroups && has_role(xs, token::use::aggregate))
      add_list(result, xs, 0);
    else
      add_any(result, xs);
    const auto first
      = result.pieces.size() == 1 ? result.pieces[0].what : piece::kind::text;
    result.is_choice
      = may_be_choice && (first == piece::kind::any || first == piece::kind::extreme);
    for (const auto& x : result.pieces)
      for (const auto i : x.operands) {
        const auto is_key_enough
          = result.is_choice || x.what == piece::kind::distinct_count;
        (is_key_enough ? to_.operands[i].needs_key : to_.operands[i].needs_value) = true;
      }
    return result;
  }

  void add_formulas() {
    for (const auto& x : groups_) {
      const auto i = add_plain(x.value);
      to_.operands[i].is_grouped = true;
      to_.operands[i].needs_key |= to_.regroups;
      if (to_.regroups && !has_element(to_.groups, i))
        to_.groups.push_back(i);
    }
    for (const auto& x : items_) {
      const auto is_merged = to_.regroups && has_role(x.value, token::use::aggregate);
      to_.outputs.push_back(
        is_merged ? std::optional{make_formula(x.value)} : std::nullopt);
      to_.skips_empty_slots |= !is_merged && (x.is_star || reads_rows(x.value));
    }
    if (to_.regroups && !select_.having.empty()) {
      const auto condition = names_.condition(select_.having);
      to_.has_guessed = names_.has_guessed();
      if (names_.failure())
        return fail(*names_.failure());
      to_.having = make_formula(condition, false);
    }
    if (to_.is_one_group)
      return;
    if (select_.is_distinct)
      for (const auto& x : items_)
        to_.distinct.push_back(make_formula(x.value));
    for (const auto& x : order_)
      to_.order.push_back({make_formula(x.value), x.descends});
  }

  const clauses& select_;
  const std::vector<select_item>& items_;
  const std::vector<source>& sources_;
  bool is_mysql_;
  name_resolver names_;
  std::vector<sort_term> groups_;
  std::vector<sort_term> order_;

  std::vector<tokens> aggregates_;
  bool has_left_join_ = false;
  bool has_right_join_ = false;
  bool counts_in_slots_ = false; // No value of a DISTINCT aggregate is in two slots.
  std::map<std::string, std::size_t> item_of_;
  std::map<std::string, std::size_t> operand_of_;
  shape to_;
  std::optional<sql_error> failure_;
};

// Each use of an alias repeats its expression.
constexpr std::size_t added_bytes_max = std::size_t{1} << 20;

token bracket_token(std::string_view sign) {
  return token{{lexeme::kind::symbol, sign, sign, sql_id(sign)}};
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

bool shape::follows_groups() const {
  auto group = groups.begin();
  const auto is_next_group = [&](const sort_formula& x) {
    return group != groups.end() && x.value.is_choice
           && x.value.pieces[0].operands[0] == *group++;
  };
  return std::ranges::all_of(order, is_next_group);
}

std::variant<sql_error, shape> make_shape(
  const clauses& select, const std::vector<select_item>& items,
  const known_columns& columns) {
  return shape_maker{select, items, columns}.run();
}

} // namespace troupe::sql::merging
