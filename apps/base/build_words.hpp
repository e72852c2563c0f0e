/// The program's version, and the commit that it was built from.
#pragma once

#include <string>

namespace troupe {

/// "0.4.0".
[[nodiscard]] std::string program_version();

/// "2a1df85c0b4e". Ends in "-dirty" when the sources had uncommitted changes, and is
/// "unknown" outside a repository.
[[nodiscard]] std::string program_commit();

/// "0.4.0, commit 2a1df85c0b4e".
[[nodiscard]] std::string build_words();

} // namespace troupe
