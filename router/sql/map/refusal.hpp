/// The error for a statement that troupe cannot answer as a single server would.
#pragma once

#include "router/sql/protocol/packet.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::sql {

inline constexpr auto not_supported = std::uint16_t{1235};

/// Both parts are sentences without a full stop.
[[nodiscard]] inline sql_error
sql_refusal(std::string_view reason, std::string_view remedy) {
  return {not_supported, "42000", std::string{reason}.append(". ").append(remedy)};
}

} // namespace troupe::sql
