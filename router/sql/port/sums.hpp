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

/// A write that sees `seconds` as the present time, so that all copies get the same values.
[[nodiscard]] std::string
sql_at_time(std::string_view text, std::string_view seconds, const sql_syntax& syntax);

} // namespace troupe::router
