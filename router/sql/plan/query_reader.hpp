/// The recursive descent behind query.hpp.
#pragma once

#include "router/sql/plan/query.hpp"

#include <cstddef>
#include <initializer_list>
#include <optional>
#include <string_view>
#include <vector>

namespace troupe::router::planning {

/// Use it once. After a failure it stands at the end, so that all loops end.
class sql_query_reader {
public:
  sql_query_reader(const sql_plan_input& in, sql_range words)
      : in_{in}, words_{in.words}, at_{words.first}, end_{words.end} {}

  [[nodiscard]] std::optional<sql_query> read_statement();
  [[nodiscard]] std::optional<sql_query> read_expressions();

private:
  /// Counts a level of recursion while it lives.
  class level {
  public:
    explicit level(sql_query_reader& reader);
    level(const level&) = delete;
    level& operator=(const level&) = delete;
    ~level() { --reader_.depth_; }

  private:
    sql_query_reader& reader_;
  };

  [[nodiscard]] bool sees(sql_keyword x) const { return at_ < end_ && words_.is(at_, x); }
  [[nodiscard]] bool sees(std::initializer_list<sql_keyword> any) const {
    return at_ < end_ && words_.is(at_, any);
  }
  bool take(sql_keyword x);
  bool take(std::initializer_list<sql_keyword> any);
  void expect(sql_keyword x);
  sql_range take_names();
  void fail();
  std::optional<sql_query> finish();

  // query.cpp
  void read_query(const sql_scope& outer);
  void read_bracketed_query(const sql_scope& outer);
  void read_common_tables();
  void read_term(const sql_scope& outer);
  std::size_t begin_block(const sql_scope& outer);
  void read_select(std::size_t block);
  void read_where(std::size_t block);
  void read_clauses(std::size_t block);
  void read_lock();
  void read_into();
  sql_range read_list(const sql_scope& scope);
  sql_range read_expression(const sql_scope& scope);
  [[nodiscard]] bool ends_expression() const;
  void look_at_name(std::size_t block);
  void look_at_call(std::size_t block);
  void take_sequence(std::size_t i);

  // query_tables.cpp
  void read_from(std::size_t block);
  void read_joins(std::size_t block);
  bool read_join(std::size_t block, std::size_t first);
  void read_factor(std::size_t block);
  void read_derived(std::size_t block);
  void read_table(std::size_t block);
  void add_source(const sql_source& x);
  void read_alias(sql_source& x);
  void read_insert();
  void read_rows();
  void read_update();
  void read_delete();
  void read_returning(std::size_t block);

  const sql_plan_input& in_;
  const sql_tokens& words_;
  std::size_t at_;
  std::size_t end_;
  std::size_t depth_ = 0;
  std::vector<std::string_view> common_tables_; // The names of WITH that are visible.
  sql_query result_;
  bool is_in_expression_ = false;
  bool has_failed_ = false;
};

} // namespace troupe::router::planning
