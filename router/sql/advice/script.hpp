/// Splits a script into statements as the client `mysql` does, also after DELIMITER.
#pragma once

#include "router/sql/advice/query_log.hpp"

#include <memory>
#include <string_view>

namespace troupe::sql {

/// Whether its first word can begin a statement, or it has only comments.
[[nodiscard]] bool looks_like_sql_script(std::string_view beginning);

[[nodiscard]] std::unique_ptr<sql_log_format> make_sql_script_format(log_receiver to);

} // namespace troupe::sql
