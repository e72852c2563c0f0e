/// The file that marks a node's data directory, and its two contents.
#pragma once

#include <string_view>

namespace troupe::migration {

inline constexpr auto marker_name = std::string_view{"troupe-data"};
inline constexpr auto marker_text = std::string_view{"troupe data directory, format 1\n"};
inline constexpr auto migrating_text
  = std::string_view{"troupe data directory, being migrated from 7d9aa6a\n"};

} // namespace troupe::migration
