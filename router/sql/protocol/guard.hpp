/// Keeps the clients of the SQL proxy from settings with which a master and its slaves would get
/// different data. The proxy poses as one server. So it ignores what the tools for dumps send by
/// default, such as `sql_log_bin = 0`, and refuses the rest, before a server executes anything.
#pragma once

#include "router/sql/protocol/packet.hpp"
#include "router/sql/protocol/statement.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

/// Where a text comes from. That decides what can replace an ignored assignment.
enum class text_origin : std::uint8_t {
  query,
  prepared, ///< MySQL cannot prepare SIGNAL.
  streamed, ///< The length of the text is fixed.
  fixed,    ///< Only a server has the text, so nothing can be ignored.
};

struct guard_context {
  sql::syntax syntax{};
  text_origin origin = text_origin::query;
  bool is_in_program = false; ///< The text may continue a stored program.
  bool is_supervised
    = false; ///< The global settings that a failover needs are guarded, too.
};

struct guard_verdict {
  std::optional<sql_error> refusal{};
  std::optional<std::string> text{}; ///< To be executed instead.
  /// The procedures that the text calls. Their bodies need a verdict, too.
  std::vector<table_name> calls{};
  /// The expression from which the first statement, a PREPARE or EXECUTE IMMEDIATE, takes its text.
  /// Its value needs a verdict, too. Points into the judged text.
  std::string_view computed{};
  bool computes_later = false; ///< A later statement is of that kind.
  bool is_in_program = false;  ///< The context of a text that follows.
  bool sets_log_bin = false;   ///< In a harmless way, which a server will report.
};

/// Whether statements of this kind need a verdict. Plain reads and writes do not.
[[nodiscard]] inline bool needs_guard(const statement_info& x) {
  return x.verb == verb::set || x.verb == verb::other || x.verb == verb::evaluate;
}

/// Judges any number of statements, in linear time.
[[nodiscard]] guard_verdict guard_sql(std::string_view text, const guard_context& in);

/// Whether the statements of a query have to be executed one by one, because a verdict depends on
/// the effects of earlier ones. It is cheap for a single statement.
[[nodiscard]] bool needs_single_steps(std::string_view text, const sql::syntax& syntax);

/// Returns an error if a session must not go on with a value that its server has reported.
/// @param is_unforeseen a stored program has run, and no verdict has `sets_log_bin`. Then even ON
/// means that the program has switched the binlog off for a while.
[[nodiscard]] std::optional<sql_error>
guard_report(std::string_view name, std::string_view value, bool is_unforeseen = false);

} // namespace troupe::sql
