#include "router/sql/port/sums.hpp"

#include "actors/base/text.hpp"
#include "router/sql/port/errors.hpp"
#include "router/sql/protocol/failures.hpp"
#include "router/sql/protocol/session.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

/// The numbers of "Records: 2  Duplicates: 0  Warnings: 0", or of "Rows matched: ...".
using info_numbers = std::array<std::uint64_t, 3>;

constexpr auto decimal_digits = std::string_view{"0123456789"};

info_numbers numbers_in_info(std::string_view info) {
  auto result = info_numbers{};
  for (auto& x : result) {
    info.remove_prefix(std::min(info.size(), info.find_first_of(decimal_digits)));
    for (; info.find_first_of(decimal_digits) == 0; info.remove_prefix(1))
      x = 10 * x + static_cast<std::uint64_t>(info.front() - '0');
  }
  return result;
}

/// Keeps the words, which are in the client's language.
std::string info_with(std::string_view like, const info_numbers& numbers) {
  auto result = std::string{};
  for (const auto x : numbers) {
    const auto words = std::min(like.size(), like.find_first_of(decimal_digits));
    result.append(like.substr(0, words)).append(std::to_string(x));
    like.remove_prefix(
      std::min(like.size(), like.find_first_not_of(decimal_digits, words)));
  }
  return result.append(like);
}

std::uint64_t written_rows(const query_result& x) { return x.affected + x.rows.size(); }

/// Whether IGNORE has certainly skipped the same rows in both. A foreign key may protect a row in
/// one slot only. And if only some rows were skipped, their order may have decided which.
bool skips_alike(const query_result& home, const query_result& copy) {
  const auto counts = numbers_in_info(home.info);
  const auto is_partial = home.info.empty() ? written_rows(home) > 0 && home.warnings > 0
                                            : counts[1] > 0 && counts[1] < counts[0];
  return !is_partial && written_rows(home) == written_rows(copy) && home.info == copy.info
         && home.warnings == copy.warnings;
}

bool is_copy(const sql::plan& plan, std::size_t piece) {
  return plan.what == sql::plan::kind::copies && plan.pieces[piece].schema != plan.name;
}

} // namespace

bool write_results::skips(const sql::plan& plan, std::size_t piece) const {
  return is_copy(plan, piece) && !answers.empty() && written_rows(answers.back()) == 0;
}

std::optional<sql_error> write_results::take(
  const sql::plan& plan, std::size_t piece, query_result x, std::string_view sql_mode) {
  const auto& schema = plan.pieces[piece].schema;
  if (!plan.only_schema.empty() && schema != plan.only_schema)
    if (auto why = failure_of_other_slot(x))
      return why;
  if (x.failure)
    return plan.what == sql::plan::kind::copies || plan.pieces.size() == 1
             ? x.failure
             : failure_of_piece(*x.failure, sql_mode);
  if (is_copy(plan, piece)) {
    // The rows that the home has written are locked, so the copy has written them too.
    has_diverged = !locks_gaps && written_rows(x) > written_rows(answers.back());
    if (!has_diverged && plan.skips_errors && !skips_alike(answers.back(), x))
      return sql_refusal(
        "With IGNORE, the copies of a global table could change different rows",
        "Leave IGNORE out, or write one row at a time");
    if (!has_diverged)
      return std::nullopt;
    return sql_error{
      1205, "HY000",
      "Other writers keep adding rows that this write to a global table matches. Retry the "
      "statement, or use REPEATABLE READ"};
  }
  if (written_rows(x) > 0)
    changed.insert(schema);
  answers.push_back(std::move(x));
  if (plan.needs_one_slot && changed.size() > 1)
    return sql_refusal("Two slots have a row with this id", "Add the key to WHERE");
  return std::nullopt;
}

query_result sum_writes(
  const std::vector<query_result>& parts, std::string_view text,
  const sql::syntax& syntax) {
  auto words = lexer{text, syntax};
  const auto verb = words.next();
  const auto inserts = verb.is("insert") || verb.is("replace");
  const auto ignores = words.next().is("ignore") || words.next().is("ignore");
  auto result = query_result{};
  auto like = std::string_view{inserts ? "Records: 0  Duplicates: 0  Warnings: 0" : ""};
  auto sums = info_numbers{};
  auto warnings = std::uint64_t{0};
  for (const auto& x : parts) {
    result.affected += x.affected;
    result.columns = x.columns;
    result.rows.insert(result.rows.end(), x.rows.begin(), x.rows.end());
    result.insert_id = x.insert_id != 0 ? x.insert_id : result.insert_id;
    warnings += x.warnings;
    // A server says nothing about a single row.
    const auto is_duplicate = ignores ? x.affected != 1 : x.affected > 1;
    const auto each = x.info.empty() ? info_numbers{1, is_duplicate ? 1U : 0U, x.warnings}
                                     : numbers_in_info(x.info);
    like = x.info.empty() ? like : x.info;
    for (std::size_t i = 0; i < sums.size(); ++i)
      sums[i] += each[i];
  }
  result.warnings = static_cast<std::uint16_t>(std::min<std::uint64_t>(warnings, 0xffff));
  if (parts.size() == 1)
    result.info = parts.front().info;
  else if (!like.empty())
    result.info = info_with(like, sums);
  return result;
}

sql_error failure_of_piece(const sql_error& x, std::string_view sql_mode) {
  constexpr auto cannot_be_null = 1048;
  // Without a strict mode, this fails an INSERT of one row, but is a warning among several.
  if (x.code != cannot_be_null || has_substring(sql_mode, "STRICT_"))
    return x;
  return sql_refusal(x.text + " in a row that is alone in its slot", "Give it a value");
}

// SET timestamp would tie the session to its connection.
std::string
at_time(std::string_view text, std::string_view seconds, const sql::syntax& syntax) {
  if (!syntax.is_mysql)
    return fmt::format("SET STATEMENT timestamp={} FOR {}", seconds, text);
  auto words = lexer{text, syntax};
  auto word = words.next();
  // A server ignores a hint behind WITH.
  for (auto depth = word.is("with") ? 0 : -1; depth >= 0; word = words.next()) {
    if (word.raw.empty() || (depth == 0 && (word.is("update") || word.is("delete"))))
      break;
    depth += word.is("(") ? 1 : word.is(")") ? -1 : 0;
  }
  const auto verb = word.raw;
  const auto at = static_cast<std::size_t>(verb.data() - text.data()) + verb.size();
  return fmt::format(
    "{} {}{}) */{}", text.substr(0, at), time_hint, seconds, text.substr(at));
}

} // namespace troupe::sql
