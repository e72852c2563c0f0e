/// How new the data of a read has to be.
#pragma once

#include <cstdint>
#include <string_view>

namespace troupe::sql {

/// The writes that a read sees.
enum class sql_reads : std::uint8_t {
  all, ///< Each that the master has acknowledged.
  own, ///< Those of the same connection.
  any, ///< Whatever a slave has.
};

[[nodiscard]] constexpr std::string_view to_string(sql_reads x) {
  return x == sql_reads::all ? "all" : x == sql_reads::own ? "own" : "any";
}

/// The name of the user variable, and the word in a comment, that choose the level.
inline constexpr auto reads_name = std::string_view{"troupe_reads"};

} // namespace troupe::sql
