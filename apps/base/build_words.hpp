/// The program's version, and the commit that it was built from.
#pragma once

#include <string>

namespace troupe {

/// Returns the release number, such as "0.4.0".
[[nodiscard]] std::string program_version();

/// Returns the Git commit, such as "2a1df85c0b4e". It ends in "-dirty" when the sources had
/// uncommitted changes, and is "unknown" outside a repository.
[[nodiscard]] std::string program_commit();

/// Returns version and commit for display: "0.4.0, commit 2a1df85c0b4e".
[[nodiscard]] std::string build_words();

} // namespace troupe
