/// Applies `guard_sql` to a query that is too long to be held, such as a whole dump. A server
/// executes nothing before it has the last byte, so a refusal is never too late.
#pragma once

#include "router/sql/protocol/guard.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::sql {

class stream_guard {
public:
  /// Only so much of each statement is held back and judged.
  static constexpr std::size_t held_max = std::size_t{64} << 10;

  explicit stream_guard(const sql::syntax& syntax)
      : context_{syntax, text_origin::streamed} {}

  /// Takes the next bytes of the command's packets, in which no header is split. Replaces them by
  /// those that the server may get now. After an error, the server must get no more.
  [[nodiscard]] std::optional<sql_error> pass(std::string& bytes, bool is_last);

private:
  enum class place : std::uint8_t { code, quotes, line_comment, comment_start, comment };

  [[nodiscard]] bool ends_statement(char x);
  void read_code(char x);
  void release(std::string& out, bool is_complete);

  guard_context context_;
  std::optional<sql_error> refusal_;
  std::size_t packet_rest_ = 0;
  std::string held_;
  std::vector<std::pair<std::size_t, std::string>>
    headers_;                // By their offsets in `held_`.
  bool has_command_ = false; // The first byte of the payload has passed.
  bool is_judged_ = false;   // The rest of the present statement passes.
  place place_ = place::code;
  char quote_ = 0;
  char last_ = 0; // 0 if that byte cannot begin a pair.
  char before_last_ = 0;
};

} // namespace troupe::sql
