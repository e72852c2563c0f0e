/// Plays the servers of a merge. The tables `t` and `u` are split by `k`.
#pragma once

#include "router/sql/merge/merge.hpp"
#include "router/sql/protocol/failures.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router::test {

using namespace troupe::sql;

inline const auto int_column = column_definition{.name = "x", .type = 8};
inline const auto text_column = column_definition{.name = "x", .type = 253};
inline const auto double_column = column_definition{.type = 5, .decimals = 31};

inline column_definition decimal_column(std::uint8_t scale) {
  return {.type = 246, .decimals = scale};
}

struct merge_session {
  bool is_mysql = false;
  std::string mode{};
  std::string select_limit{};
  std::string results{};
  std::size_t bytes_max = 4995; ///< A slot sends at most 1,000 rows.
  bool needs_all_bits = false;
};

inline auto plan_merge(std::string_view text, const merge_session& session = {}) {
  const auto layout = table_layout{.key = "k", .columns = {{"k"}, {"a"}, {"b"}}};
  const auto database = sharded_database{.tables = {{"t", layout}, {"u", layout}}};
  auto query = merge_query{
    .text = text, .schema = "s", .database = database, .bytes_max = session.bytes_max};
  query.needs_all_bits = session.needs_all_bits;
  query.syntax.is_mysql = session.is_mysql;
  query.settings.set("sql_mode", session.mode);
  query.settings.set("sql_select_limit", session.select_limit);
  query.settings.set("character_set_results", session.results);
  return make_merge(query);
}

/// The lines of the outline, "append", or the text of the refusal.
inline std::string outline_of(std::string_view text, const merge_session& session = {}) {
  const auto planned = plan_merge(text, session);
  if (const auto* failure = std::get_if<sql_error>(&planned)) {
    CHECK(failure->code == not_supported);
    return failure->text;
  }
  if (!std::get<1>(planned))
    return "append";
  auto result = std::string{};
  for (const auto& line : std::get<1>(planned)->outline())
    result.append(result.empty() ? "" : "\n").append(line);
  return result;
}

class merge_rounds {
public:
  using columns = std::vector<column_definition>;
  using rows = std::vector<sql_values>;

  explicit merge_rounds(std::string_view text, const merge_session& session = {})
      : merge_{std::get<1>(plan_merge(text, session))} {}

  /// Answers the next round, which must be for one slot. Returns its text.
  std::string one(const columns& types, const rows& values = {}) {
    return play(sql::merge_round::where::one_slot, types, {values});
  }

  std::string slots(const columns& types, const std::vector<rows>& values) {
    return play(sql::merge_round::where::slots, types, values);
  }

  query_result answer() {
    REQUIRE(failure == "");
    REQUIRE(!merge_->next());
    return merge_->answer();
  }

  [[nodiscard]] std::uint64_t found_rows() const { return merge_->found_rows(); }

  std::string failure;

private:
  std::string play(
    sql::merge_round::where at, const columns& types, const std::vector<rows>& values) {
    REQUIRE(failure == "");
    const auto round = merge_->next();
    REQUIRE(round);
    CHECK(round->at == at);
    for (const auto& x : values)
      if (const auto error = merge_->take({.columns = types, .rows = x})) {
        failure = error->text;
        break;
      }
    return round->text.in("s__01");
  }

  std::unique_ptr<sql::merge> merge_;
};

#define CHECK_HAS(text, part)                                                            \
  do {                                                                                   \
    const auto checked = std::string{text};                                              \
    CHECK_MESSAGE(checked.find(part) != std::string::npos, checked);                     \
  } while (false)

} // namespace troupe::router::test
