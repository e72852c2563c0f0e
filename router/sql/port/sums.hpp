/// Makes one answer of those of several slots or groups, where no value has to be compared.
#pragma once

#include "router/sql/protocol/result.hpp"
#include "router/sql/protocol/words.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

/// The OK of a write whose pieces have given these OKs.
/// @param text that of any piece.
[[nodiscard]] sql_result sum_sql_writes(
  const std::vector<sql_result>& parts, std::string_view text, const sql_syntax& syntax);

/// The error of a write if one of its pieces has failed so.
[[nodiscard]] sql_error
sql_failure_of_piece(const sql_error& x, std::string_view sql_mode);

/// A write that sees `seconds` as the present time, so that all copies get the same values.
[[nodiscard]] std::string
sql_at_time(std::string_view text, std::string_view seconds, const sql_syntax& syntax);

} // namespace troupe::router
