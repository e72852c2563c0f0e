// The parts of sql_query_reader that read tables, joins and writes.
#include "router/sql/plan/query_reader.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router::planning {

namespace {

// Servers join at most 61 tables.
constexpr std::size_t joined_max = 64;

} // namespace

void sql_query_reader::read_from(std::size_t block) {
  const auto first = result_.sources.size();
  do
    read_joins(block);
  while (take(","));
  result_.blocks[block].sources = {first, result_.sources.size()};
}

void sql_query_reader::read_joins(std::size_t block) {
  const auto first = result_.sources.size();
  read_factor(block);
  while (read_join(block, first)) {
  }
}

/// A join whose right side is another join without brackets leaves an ON that nothing reads.
bool sql_query_reader::read_join(std::size_t block, std::size_t first) {
  if (!sees({"join", "inner", "cross", "straight_join", "left", "right", "natural"}))
    return false;
  const auto is_natural = take("natural");
  auto x = sql_condition{.middle = result_.sources.size(), .is_right = sees("right")};
  const auto is_outer = take({"left", "right"});
  take({"outer", "inner", "cross"});
  if (!take("straight_join"))
    expect("join");
  read_factor(block);
  const auto end = result_.sources.size();
  x.scope = {block, {first, end}};
  x.filtered = {is_outer && !x.is_right ? x.middle : first, x.is_right ? x.middle : end};
  for (auto i = x.filtered.first; is_outer && i < x.filtered.end; ++i)
    if (result_.sources[i].block == block)
      result_.sources[i].is_nullable = true;
  if (is_natural) {
    x.what = sql_condition::kind::natural;
  } else if (take("using")) {
    x.what = sql_condition::kind::using_columns;
    x.words = words_.inside(take_names().first);
  } else if (
    sees("on") && !(words_.is(at_ + 1, "duplicate") && words_.is(at_ + 2, "key"))) {
    ++at_;
    x.words = read_expression(x.scope);
  } else if (is_outer) {
    fail();
  }
  result_.conditions.push_back(x);
  return true;
}

void sql_query_reader::read_factor(std::size_t block) {
  if (sees("lateral") && words_[at_ + 1].opens_query)
    ++at_;
  if (sees("(") && (words_[at_].opens_query || words_.is(at_ + 1, "values"))) {
    read_derived(block);
  } else if (take("(")) {
    const auto deeper = level{*this};
    do
      read_joins(block);
    while (take(","));
    expect(")");
  } else if (sees("json_table") && words_.is(at_ + 1, "(")) {
    const auto end = std::exchange(end_, std::min(end_, words_.after(++at_)));
    read_expression({});
    end_ = has_failed_ ? end_ : end;
    auto x = sql_source{.block = block};
    read_alias(x);
    add_source(x);
  } else {
    read_table(block);
  }
}

void sql_query_reader::read_derived(std::size_t block) {
  const auto open = at_;
  const auto was_in_expression = std::exchange(is_in_expression_, false);
  read_bracketed_query({});
  is_in_expression_ = was_in_expression;
  auto x = sql_source{.block = block};
  read_alias(x);
  if (sees("("))
    take_names();
  else
    x.inner = result_.block_of(words_.inside(open));
  if (x.inner != sql_nowhere)
    result_.blocks[x.inner].owner = result_.sources.size();
  add_source(x);
}

void sql_query_reader::read_table(std::size_t block) {
  const auto name = at_ < end_ ? in_.table_at(at_) : std::nullopt;
  if (!name)
    return fail();
  at_ = name->words.end;
  auto x = sql_source{.alias = name->name, .block = block};
  if (name->words.size() > 1 || std::ranges::count(common_tables_, name->name) == 0)
    x.table = *name;
  if (take("partition"))
    take_names();
  read_alias(x);
  while (sees({"use", "ignore", "force"}) && words_.is(at_ + 1, {"index", "key"})) {
    at_ += 2;
    while (take({"for", "join", "order", "group", "by"})) {
    }
    take_names();
  }
  add_source(x);
}

void sql_query_reader::add_source(const sql_source& x) {
  result_.sources.push_back(x);
  if (++result_.blocks[x.block].source_count > joined_max)
    fail();
}

void sql_query_reader::read_alias(sql_source& x) {
  const auto is_announced = take({"as", "="});
  x.has_alias = at_ < end_ && words_.is_name(at_) && !sees("window");
  if (x.has_alias)
    x.alias = words_.name(at_++);
  else if (is_announced)
    fail();
}

void sql_query_reader::read_insert() {
  result_.what = sql_query::kind::insert;
  auto& x = result_.insertion;
  const auto block = begin_block({});
  x.replaces = sees("replace");
  ++at_;
  take({"low_priority", "delayed", "high_priority"});
  x.ignores = take("ignore");
  take("into");
  const auto name = in_.table_at(at_);
  if (!name)
    return fail();
  result_.sources.push_back({.table = *name, .alias = name->name, .block = block});
  result_.blocks[block].sources = {0, 1};
  at_ = name->words.end;
  if (take("partition"))
    take_names();
  x.head_end = at_;
  if (sees("(") && !words_[at_].opens_query)
    x.columns = take_names();
  read_rows();
  if (take("on")) {
    expect("duplicate");
    expect("key");
    expect("update");
    result_.assignments = read_list({});
  }
  read_returning(block);
}

void sql_query_reader::read_rows() {
  auto& x = result_.insertion;
  const auto first = at_;
  const auto end = end_;
  if (take({"values", "value"})) {
    do {
      const auto row = at_;
      take("row");
      expect("(");
      if (!sees(")"))
        read_list({});
      expect(")");
      x.rows.push_back({row, at_});
    } while (take(","));
  } else if (take("set")) {
    end_ = words_.find({at_, end_}, {"as"});
    x.set = read_list({});
    end_ = has_failed_ ? end_ : end;
  } else {
    read_query({});
    x.select = {first, at_};
  }
  if (x.select.empty() && take("as")) {
    x.row_alias = words_.name(at_++);
    x.has_column_aliases = sees("(");
    if (x.has_column_aliases)
      take_names();
  }
}

void sql_query_reader::read_update() {
  result_.what = sql_query::kind::update;
  const auto block = begin_block({});
  ++at_;
  take("low_priority");
  result_.insertion.ignores = take("ignore");
  read_from(block);
  expect("set");
  result_.assignments = read_list({block});
  read_where(block);
  read_clauses(block);
  read_returning(block);
}

void sql_query_reader::read_delete() {
  result_.what = sql_query::kind::remove;
  const auto block = begin_block({});
  ++at_;
  while (take({"low_priority", "quick", "ignore"})) {
  }
  const auto has_from = take("from");
  const auto list_end = has_from ? words_.find({at_, end_}, {"using", "where", "join"})
                                 : words_.find({at_, end_}, {"from"});
  if (!has_from || words_.is(list_end, "using")) {
    for (auto x : words_.split({at_, list_end})) {
      if (x.size() > 2 && words_.is(x.end - 1, "*") && words_.is(x.end - 2, "."))
        x.end -= 2;
      if (x.size() > 3 || !words_.is_column(x) || result_.removed.size() == joined_max)
        return fail();
      result_.removed.push_back(x);
    }
    at_ = list_end + 1;
  }
  read_from(block);
  for (const auto x : result_.removed)
    if (
      std::ranges::count(result_.sources, words_.name(x.end - 1), &sql_source::alias)
      == 0)
      fail();
  read_where(block);
  read_clauses(block);
  read_returning(block);
}

void sql_query_reader::read_returning(std::size_t block) {
  if (take("returning")) {
    const auto list = read_list({block});
    result_.blocks[block].list = list;
  }
  result_.blocks[block].words.end = at_;
  result_.main = block;
}

} // namespace troupe::router::planning
