#include "router/sql/moves/move.hpp"

#include <array>

namespace troupe::sql {

std::string sql_move::archive() const {
  return std::string{archive_prefix} + std::to_string(id);
}

std::string_view to_string(sql_move::phase x) {
  constexpr auto names = std::array<std::string_view, 9>{
    "waiting",  "copying", "following", "comparing", "switching",
    "cleaning", "done",    "cancelled", "refused"};
  return names.at(static_cast<std::size_t>(x));
}

} // namespace troupe::sql
