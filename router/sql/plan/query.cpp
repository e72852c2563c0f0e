#include "router/sql/plan/query.hpp"

#include "router/sql/plan/query_reader.hpp"
#include "router/sql/plan/vocabulary.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router::planning {

namespace {

// Servers allow 63 levels of subqueries.
constexpr std::size_t nesting_max = 64;
constexpr std::size_t common_tables_max = 256;

} // namespace

std::size_t sql_query::block_of(sql_range words) const {
  const auto found = std::ranges::lower_bound(
    blocks, words.first, {}, [](const sql_block& x) { return x.words.first; });
  return found != blocks.end() && found->words == words
           ? static_cast<std::size_t>(found - blocks.begin())
           : sql_nowhere;
}

std::optional<sql_query> read_sql_query(const sql_plan_input& in, sql_range words) {
  return sql_query_reader{in, words}.read_statement();
}

std::optional<sql_query> read_sql_expressions(const sql_plan_input& in, sql_range words) {
  return sql_query_reader{in, words}.read_expressions();
}

sql_query_reader::level::level(sql_query_reader& reader) : reader_{reader} {
  if (++reader_.depth_ > nesting_max)
    reader_.fail();
}

bool sql_query_reader::take(sql_keyword x) {
  const auto result = sees(x);
  at_ += result ? 1 : 0;
  return result;
}

bool sql_query_reader::take(std::initializer_list<sql_keyword> any) {
  const auto result = sees(any);
  at_ += result ? 1 : 0;
  return result;
}

void sql_query_reader::expect(sql_keyword x) {
  if (!take(x))
    fail();
}

/// Passes a list of columns, indexes or partitions, and returns it with its brackets.
sql_range sql_query_reader::take_names() {
  const auto first = at_;
  expect("(");
  while (at_ < end_ && !sees({"select", "table"})
         && (words_.is_word(at_) || sees({",", "."})))
    ++at_;
  expect(")");
  return {first, at_};
}

void sql_query_reader::fail() {
  has_failed_ = true;
  at_ = end_ = words_.size();
}

std::optional<sql_query> sql_query_reader::finish() {
  if (has_failed_ || at_ != end_ || !words_.is_sound())
    return std::nullopt;
  return std::move(result_);
}

std::optional<sql_query> sql_query_reader::read_statement() {
  if (sees("with"))
    read_common_tables();
  if (sees({"insert", "replace"}) && result_.blocks.empty())
    read_insert();
  else if (sees("update"))
    read_update();
  else if (sees("delete"))
    read_delete();
  else
    read_query({});
  return finish();
}

std::optional<sql_query> sql_query_reader::read_expressions() {
  result_.what = sql_query::kind::other;
  while (at_ < end_)
    if (read_expression({}); at_ < end_)
      ++at_;
  return finish();
}

void sql_query_reader::read_query(const sql_scope& outer) {
  const auto deeper = level{*this};
  const auto visible = common_tables_.size();
  if (sees("with"))
    read_common_tables();
  read_term(outer);
  while (take({"union", "except", "intersect"})) {
    take({"all", "distinct"});
    read_term(outer);
  }
  common_tables_.resize(visible);
}

void sql_query_reader::read_bracketed_query(const sql_scope& outer) {
  expect("(");
  if (!has_failed_)
    read_query(outer);
  expect(")");
}

void sql_query_reader::read_common_tables() {
  expect("with");
  const auto is_recursive = take("recursive");
  const auto was_in_expression = std::exchange(is_in_expression_, false);
  do {
    // Servers differ in where such a name hides that of a table.
    const auto name = in_.table_at(at_);
    if (!name || name->layout || common_tables_.size() == common_tables_max)
      return fail();
    ++at_;
    if (is_recursive)
      common_tables_.push_back(name->name);
    if (sees("("))
      take_names();
    expect("as");
    read_bracketed_query({});
    if (!is_recursive)
      common_tables_.push_back(name->name);
  } while (take(","));
  is_in_expression_ = was_in_expression;
}

std::size_t sql_query_reader::begin_block(const sql_scope& outer) {
  result_.blocks.push_back(
    {.words = {at_, at_}, .outer = outer, .is_in_expression = is_in_expression_});
  return result_.blocks.size() - 1;
}

void sql_query_reader::read_term(const sql_scope& outer) {
  if (sees("(")) {
    read_bracketed_query(outer);
    if (!sees({"order", "limit", "offset", "fetch", "into", "for", "lock"}))
      return;
    const auto block = begin_block({});
    read_clauses(block);
    result_.has_outer_limit = result_.has_outer_limit || result_.blocks[block].has_limit;
    return;
  }
  const auto block = begin_block(outer);
  if (take("select"))
    read_select(block);
  else if (take("values"))
    read_list({block});
  else if (take("table"))
    read_from(block);
  else
    fail();
  read_clauses(block);
  result_.blocks[block].words.end = at_;
}

void sql_query_reader::read_select(std::size_t block) {
  do
    if (sees({"distinct", "distinctrow", "unique"}))
      result_.blocks[block].is_distinct = true;
  while (take(
    {"all", "distinct", "distinctrow", "unique", "high_priority", "straight_join",
     "sql_small_result", "sql_big_result", "sql_buffer_result", "sql_cache",
     "sql_no_cache", "sql_calc_found_rows"}));
  const auto list = read_list({block});
  result_.blocks[block].list = list;
  if (take("into"))
    read_into();
  if (take("from") && !take("dual"))
    read_from(block);
  read_where(block);
}

void sql_query_reader::read_where(std::size_t block) {
  if (!take("where"))
    return;
  const auto words = read_expression({block});
  result_.conditions.push_back(
    {.words = words, .scope = {block}, .filtered = result_.blocks[block].sources});
}

void sql_query_reader::read_clauses(std::size_t block) {
  const auto scope = sql_scope{.block = block, .has_aliases = true};
  for (;;) {
    if (sees({"group", "order"})) {
      const auto is_group = sees("group");
      ++at_;
      expect("by");
      const auto list = read_list(scope);
      (is_group ? result_.blocks[block].group : result_.blocks[block].order) = list;
    } else if (take({"having", "window"})) {
      read_list(scope);
    } else if (take({"limit", "offset", "fetch"})) {
      result_.blocks[block].has_limit = true;
      read_list(scope);
    } else if (take("procedure")) {
      result_.has_into = true;
      read_list(scope);
    } else if (take("into")) {
      read_into();
    } else if (sees({"for", "lock"})) {
      read_lock();
    } else {
      return;
    }
  }
}

void sql_query_reader::read_lock() {
  result_.has_lock = true;
  if (take("lock")) {
    expect("in");
    expect("share");
    expect("mode");
  } else if (++at_; !take({"update", "share"})) {
    return fail();
  }
  for (auto more = take("of"); more; more = take(",")) {
    const auto name = in_.table_at(at_);
    if (!name)
      return fail();
    if (name->words.size() > 1)
      result_.qualifiers.push_back(at_);
    at_ = name->words.end;
  }
  if (take({"wait", "skip"}))
    ++at_;
  else
    take("nowait");
}

void sql_query_reader::read_into() {
  result_.has_into = true;
  while (at_ < end_
         && !sees({"from", "join", "for", "lock", "union", "select", "table", "(", ")"}))
    ++at_;
}

sql_range sql_query_reader::read_list(const sql_scope& scope) {
  const auto first = at_;
  do
    if (read_expression(scope).empty())
      fail();
  while (take(","));
  return {first, at_};
}

sql_range sql_query_reader::read_expression(const sql_scope& scope) {
  const auto first = at_;
  for (auto depth = std::size_t{0}; at_ < end_;) {
    const auto& x = words_[at_];
    if (x.opens_query) {
      const auto was_in_expression = std::exchange(is_in_expression_, true);
      read_bracketed_query(scope);
      is_in_expression_ = was_in_expression;
      continue;
    }
    if (depth == 0 && x.id != 0 && ends_expression())
      break;
    if (x.what == sql_word::kind::sign)
      depth = sees({"(", "{"}) ? depth + 1 : sees({")", "}"}) ? depth - 1 : depth;
    else if (words_.is_word(at_))
      look_at_name(scope.block);
    at_ += has_failed_ ? 0 : 1;
  }
  return {first, at_};
}

bool sql_query_reader::ends_expression() const {
  switch (words_[at_].id) {
    case sql_id(","):
    case sql_id(")"):
    case sql_id("}"):
    case sql_id("cross"):
    case sql_id("except"):
    case sql_id("fetch"):
    case sql_id("from"):
    case sql_id("having"):
    case sql_id("inner"):
    case sql_id("intersect"):
    case sql_id("into"):
    case sql_id("join"):
    case sql_id("limit"):
    case sql_id("lock"):
    case sql_id("natural"):
    case sql_id("on"):
    case sql_id("order"):
    case sql_id("procedure"):
    case sql_id("set"):
    case sql_id("straight_join"):
    case sql_id("union"):
    case sql_id("using"):
    case sql_id("where"):
      return true;
    case sql_id("for"):
      return !words_.is(at_ - 1, "value") || !words_.is(at_ - 2, {"next", "previous"});
    case sql_id("group"):
    case sql_id("left"):
    case sql_id("right"):
      return !words_.is(at_ + 1, "(");
    case sql_id("offset"):
    case sql_id("returning"):
      return words_.is_reserved(at_);
    case sql_id("window"):
      return words_.is_name(at_ + 1) && words_.is(at_ + 2, "as");
    default:
      return false;
  }
}

void sql_query_reader::look_at_name(std::size_t block) {
  if (sees({"select", "table"})) // Each table follows one of these.
    return fail();
  if (words_.is(at_ + 1, "(") && !sees("over"))
    return look_at_call(block);
  if (words_.is(at_ + 1, ".") && words_.is(at_ + 3, "."))
    result_.qualifiers.push_back(at_);
  else if (sees("for") && words_.is(at_ - 2, {"next", "previous"}))
    take_sequence(at_ + 1);
  else if (block != sql_nowhere && sees("over"))
    result_.blocks[block].has_window = true;
  else if (block != sql_nowhere && sees("rollup"))
    result_.blocks[block].has_rollup = true;
}

void sql_query_reader::look_at_call(std::size_t block) {
  const auto what = sql_function_of(words_[at_].id);
  if (what != sql_function::pure || sees({"database", "schema", "against"}))
    result_.calls.push_back({at_, block});
  if (sees({"nextval", "lastval", "setval"}))
    take_sequence(at_ + 2);
  if (block == sql_nowhere)
    return;
  if (what == sql_function::aggregate || what == sql_function::ordered_aggregate)
    result_.blocks[block].has_aggregate = true;
  if (sees("rownum"))
    result_.blocks[block].has_window = true;
}

void sql_query_reader::take_sequence(std::size_t i) {
  if (const auto name = in_.table_at(i); name && !name->layout)
    result_.sequences.push_back(*name);
  else
    fail();
}

} // namespace troupe::router::planning
