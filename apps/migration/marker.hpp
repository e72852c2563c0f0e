/// The file that marks a folder as a node's data directory. It holds `marker_text`, or, during a
/// migration from release 0.1 (commit 7d9aa6a), `migrating_text`, which earlier releases refuse.
#pragma once

#include <string_view>

namespace troupe::migration {

inline constexpr auto marker_name = std::string_view{"troupe-data"};
inline constexpr auto marker_text = std::string_view{"troupe data directory, format 1\n"};
inline constexpr auto migrating_text
  = std::string_view{"troupe data directory, being migrated from 7d9aa6a\n"};

} // namespace troupe::migration
