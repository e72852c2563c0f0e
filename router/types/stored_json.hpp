/// Shows stored bytes as JSON, in the form of the replies of `call`. It needs only the record
/// of their types, so the node need not run the program that has written them.
///
/// Both functions fail with ec::not_found if the record lacks the type, and with ec::malformed.
#pragma once

#include "actors/base/error.hpp"
#include "router/types/type_keys.hpp"

#include <string>
#include <string_view>

namespace troupe::router {

/// For the state of an entity, or a row of a table.
/// @param record The value of the catalog's entry (`type_keys.hpp`).
[[nodiscard]] expected<std::string>
state_to_json(const std::string& record, const std::string& bytes);

/// @param row The name of a `troupe::rows`, '/', and the key of the row.
[[nodiscard]] expected<std::string>
row_to_json(const std::string& record, std::string_view row, const std::string& bytes);

} // namespace troupe::router
