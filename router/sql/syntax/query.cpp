#include "router/sql/syntax/query.hpp"

#include "actors/base/text.hpp"
#include "router/sql/protocol/vocabulary.hpp"

#include <algorithm>
#include <utility>

namespace troupe::sql::planning {

namespace {

// Servers allow 63 levels of subqueries.
constexpr std::size_t nesting_max = 64;
constexpr std::size_t common_tables_max = 256;

// Servers join at most 61 tables.
constexpr std::size_t joined_max = 64;

/// A recursive descent. Use it once. After a failure it stands at the end, so that all loops end.
class query_reader {
public:
  query_reader(const table_names& in, range words)
      : tables_{in}, words_{in.words}, at_{words.first}, end_{words.end} {}

  std::optional<query> read_statement() {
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

  std::optional<query> read_expressions() {
    result_.what = query::kind::other;
    while (at_ < end_)
      if (read_expression({}); at_ < end_)
        ++at_;
    return finish();
  }

private:
  [[nodiscard]] bool sees(keyword x) const { return at_ < end_ && words_.is(at_, x); }
  [[nodiscard]] bool sees(std::initializer_list<keyword> any) const {
    return at_ < end_ && words_.is(at_, any);
  }

  bool take(keyword x) {
    const auto result = sees(x);
    at_ += result ? 1 : 0;
    return result;
  }

  bool take(std::initializer_list<keyword> any) {
    const auto result = sees(any);
    at_ += result ? 1 : 0;
    return result;
  }

  void expect(keyword x) {
    if (!take(x))
      fail();
  }

  /// Passes a list of columns, indexes or partitions, and returns it with its brackets.
  range take_names() {
    const auto first = at_;
    expect("(");
    while (at_ < end_ && !sees({"select", "table"})
           && (words_.is_word(at_) || sees({",", "."})))
      ++at_;
    expect(")");
    return {first, at_};
  }

  void fail() {
    has_failed_ = true;
    at_ = end_ = words_.size();
  }

  std::optional<query> finish() {
    if (has_failed_ || at_ != end_ || !words_.is_sound())
      return std::nullopt;
    return std::move(result_);
  }

  // -- queries

  void read_query(const planning::scope& outer) {
    if (++depth_ > nesting_max)
      return fail();
    const auto visible = common_tables_.size();
    if (sees("with"))
      read_common_tables();
    read_term(outer);
    while (take({"union", "except", "intersect"})) {
      take({"all", "distinct"});
      read_term(outer);
    }
    common_tables_.resize(visible);
    --depth_;
  }

  void read_bracketed_query(const planning::scope& outer) {
    expect("(");
    if (!has_failed_)
      read_query(outer);
    expect(")");
  }

  void read_common_tables() {
    expect("with");
    const auto is_recursive = take("recursive");
    const auto was_in_expression = std::exchange(is_in_expression_, false);
    do {
      // Servers differ in where such a name hides that of a table.
      const auto name = tables_.at(at_);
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

  std::size_t begin_block(const planning::scope& outer) {
    result_.blocks.push_back(
      {.words = {at_, at_}, .outer = outer, .is_in_expression = is_in_expression_});
    return result_.blocks.size() - 1;
  }

  void read_term(const planning::scope& outer) {
    if (sees("(")) {
      read_bracketed_query(outer);
      if (sees({"order", "limit", "offset", "fetch", "into", "for", "lock"}))
        read_clauses(begin_block({}));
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

  void read_select(std::size_t block) {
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

  void read_where(std::size_t block) {
    if (!take("where"))
      return;
    const auto words = read_expression({block});
    result_.blocks[block].where = words;
    result_.conditions.push_back(
      {.words = words, .scope = {block}, .filtered = result_.blocks[block].sources});
  }

  void read_clauses(std::size_t block) {
    const auto scope = planning::scope{.block = block, .has_aliases = true};
    for (;;) {
      const auto first = at_;
      // LIMIT and OFFSET are one clause, and so are two locks.
      const auto extend = [&](range& x) { x = {x.end == first ? x.first : first, at_}; };
      if (sees({"group", "order"})) {
        const auto is_group = sees("group");
        ++at_;
        expect("by");
        const auto list = read_list(scope);
        (is_group ? result_.blocks[block].group : result_.blocks[block].order) = list;
      } else if (take("having")) {
        const auto condition = read_list(scope);
        result_.blocks[block].having = condition;
      } else if (take("window")) {
        read_list(scope);
      } else if (take({"limit", "offset", "fetch"})) {
        result_.blocks[block].has_limit = true;
        read_list(scope);
        extend(result_.blocks[block].limit);
      } else if (take("procedure")) {
        result_.has_into = true;
        read_list(scope);
      } else if (take("into")) {
        read_into();
      } else if (sees({"for", "lock"})) {
        read_lock();
        extend(result_.blocks[block].lock);
      } else {
        return;
      }
    }
  }

  void read_lock() {
    result_.has_lock = true;
    if (take("lock")) {
      expect("in");
      expect("share");
      expect("mode");
    } else if (++at_; !take({"update", "share"})) {
      return fail();
    }
    for (auto more = take("of"); more; more = take(",")) {
      const auto name = tables_.at(at_);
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

  void read_into() {
    result_.has_into = true;
    while (
      at_ < end_
      && !sees({"from", "join", "for", "lock", "union", "select", "table", "(", ")"}))
      ++at_;
  }

  range read_list(const planning::scope& scope) {
    const auto first = at_;
    do
      if (read_expression(scope).empty())
        fail();
    while (take(","));
    return {first, at_};
  }

  range read_expression(const planning::scope& scope) {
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
      if (x.what == lexeme::kind::symbol)
        depth = sees({"(", "{"}) ? depth + 1 : sees({")", "}"}) ? depth - 1 : depth;
      else if (words_.is_word(at_))
        look_at_name(scope.block);
      at_ += has_failed_ ? 0 : 1;
    }
    return {first, at_};
  }

  [[nodiscard]] bool ends_expression() const {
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

  void look_at_name(std::size_t block) {
    if (sees({"select", "table"})) // Each table follows one of these.
      return fail();
    if (words_.is(at_ + 1, "(") && !sees("over"))
      return look_at_call(block);
    if (words_.is(at_ + 1, ".") && words_.is(at_ + 3, "."))
      result_.qualifiers.push_back(at_);
    else if (sees("for") && words_.is(at_ - 2, {"next", "previous"}))
      take_sequence(at_ + 1);
    else if (block != no_index && sees("over"))
      result_.blocks[block].has_window = true;
    else if (block != no_index && sees("rollup"))
      result_.blocks[block].has_rollup = true;
  }

  void look_at_call(std::size_t block) {
    const auto what = function_of(words_[at_].id);
    if (what != function::pure || sees({"database", "schema", "against"}))
      result_.calls.push_back({at_, block});
    if (sees({"nextval", "lastval", "setval"}))
      take_sequence(at_ + 2);
    if (block == no_index)
      return;
    if (is_aggregate(words_[at_].id))
      result_.blocks[block].has_aggregate = true;
    if (sees("rownum"))
      result_.blocks[block].has_window = true;
  }

  void take_sequence(std::size_t i) {
    if (const auto name = tables_.at(i); name && !name->layout)
      result_.sequences.push_back(*name);
    else
      fail();
  }

  // -- tables and joins

  void read_from(std::size_t block) {
    const auto begin = at_;
    const auto first = result_.sources.size();
    do
      read_joins(block);
    while (take(","));
    result_.blocks[block].sources = {first, result_.sources.size()};
    result_.blocks[block].from = {begin, at_};
  }

  void read_joins(std::size_t block) {
    const auto first = result_.sources.size();
    read_factor(block);
    while (read_join(block, first)) {
    }
  }

  /// A join whose right side is another join without brackets leaves an ON that nothing reads.
  bool read_join(std::size_t block, std::size_t first) {
    if (!sees({"join", "inner", "cross", "straight_join", "left", "right", "natural"}))
      return false;
    const auto is_natural = take("natural");
    auto x = row_condition{.middle = result_.sources.size(), .is_right = sees("right")};
    const auto is_outer = take({"left", "right"});
    take({"outer", "inner", "cross"});
    if (!take("straight_join"))
      expect("join");
    read_factor(block);
    const auto end = result_.sources.size();
    x.scope = {block, {first, end}};
    x.filtered
      = {is_outer && !x.is_right ? x.middle : first, x.is_right ? x.middle : end};
    for (auto i = x.filtered.first; is_outer && i < x.filtered.end; ++i)
      if (result_.sources[i].block == block)
        result_.sources[i].is_nullable = true;
    if (is_natural) {
      x.what = row_condition::kind::natural;
    } else if (take("using")) {
      x.what = row_condition::kind::using_columns;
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

  void read_factor(std::size_t block) {
    if (sees("lateral") && words_[at_ + 1].opens_query)
      ++at_;
    if (sees("(") && (words_[at_].opens_query || words_.is(at_ + 1, "values"))) {
      read_derived(block);
    } else if (take("(")) {
      if (++depth_ > nesting_max)
        return fail();
      do
        read_joins(block);
      while (take(","));
      expect(")");
      --depth_;
    } else if (sees("json_table") && words_.is(at_ + 1, "(")) {
      const auto end = std::exchange(end_, std::min(end_, words_.after(++at_)));
      read_expression({});
      end_ = has_failed_ ? end_ : end;
      auto x = table_source{.block = block};
      read_alias(x);
      add_source(x);
    } else {
      read_table(block);
    }
  }

  void read_derived(std::size_t block) {
    const auto open = at_;
    const auto was_in_expression = std::exchange(is_in_expression_, false);
    read_bracketed_query({});
    is_in_expression_ = was_in_expression;
    auto x = table_source{.block = block};
    read_alias(x);
    if (sees("("))
      take_names();
    else
      x.inner = result_.block_of(words_.inside(open));
    if (x.inner != no_index)
      result_.blocks[x.inner].owner = result_.sources.size();
    add_source(x);
  }

  void read_table(std::size_t block) {
    const auto name = at_ < end_ ? tables_.at(at_) : std::nullopt;
    if (!name)
      return fail();
    at_ = name->words.end;
    auto x = table_source{.alias = name->name, .block = block};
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

  void add_source(const table_source& x) {
    result_.sources.push_back(x);
    if (++result_.blocks[x.block].source_count > joined_max)
      fail();
  }

  void read_alias(table_source& x) {
    const auto is_announced = take({"as", "="});
    x.has_alias = at_ < end_ && words_.is_name(at_) && !sees("window");
    if (x.has_alias)
      x.alias = words_.name(at_++);
    else if (is_announced)
      fail();
  }

  // -- writes

  void read_insert() {
    result_.what = query::kind::insert;
    auto& x = result_.insertion;
    const auto block = begin_block({});
    x.replaces = sees("replace");
    ++at_;
    take({"low_priority", "delayed", "high_priority"});
    x.ignores = take("ignore");
    take("into");
    const auto name = tables_.at(at_);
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

  void read_rows() {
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

  void read_update() {
    result_.what = query::kind::update;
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

  void read_delete() {
    result_.what = query::kind::remove;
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
        std::ranges::count(result_.sources, words_.name(x.end - 1), &table_source::alias)
        == 0)
        fail();
    read_where(block);
    read_clauses(block);
    read_returning(block);
  }

  void read_returning(std::size_t block) {
    if (take("returning")) {
      const auto list = read_list({block});
      result_.blocks[block].list = list;
    }
    result_.blocks[block].words.end = at_;
    result_.main = block;
  }

  const table_names& tables_;
  const token_list& words_;
  std::size_t at_;
  std::size_t end_;
  std::size_t depth_ = 0;
  std::vector<std::string_view> common_tables_; // The names of WITH that are visible.
  query result_;
  bool is_in_expression_ = false;
  bool has_failed_ = false;
};

} // namespace

const table_layout* find_table_in_lower_case(
  const sharding_map& map, std::string_view database, std::string_view table) {
  const auto has_capital = [](std::string_view name) {
    return std::ranges::any_of(name, [](char x) { return x >= 'A' && x <= 'Z'; });
  };
  if (map.sharded.empty() || !(has_capital(database) || has_capital(table)))
    return nullptr;
  return map.find(lower_case(database), lower_case(table));
}

std::optional<named_table> table_names::at(std::size_t i) const {
  const auto has_database = words.is(i + 1, ".");
  const auto last = has_database ? i + 2 : i;
  if (!words.is_name(i) || !words.is_word(last))
    return std::nullopt;
  auto result = named_table{
    .words = {i, last + 1},
    .database = has_database ? words.name(i) : database,
    .name = words.name(last)};
  result.layout = map.find(result.database, result.name);
  if (!result.layout && find_table_in_lower_case(map, result.database, result.name))
    return std::nullopt;
  return result;
}

std::size_t query::block_of(range words) const {
  const auto found = std::ranges::lower_bound(
    blocks, words.first, {}, [](const block& x) { return x.words.first; });
  return found != blocks.end() && found->words == words
           ? static_cast<std::size_t>(found - blocks.begin())
           : no_index;
}

std::optional<query> parse_query(const table_names& in, range words) {
  return query_reader{in, words}.read_statement();
}

std::optional<query> parse_expressions(const table_names& in, range words) {
  return query_reader{in, words}.read_expressions();
}

} // namespace troupe::sql::planning
