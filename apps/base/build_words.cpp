#include "apps/base/build_words.hpp"

#include <apps/build_commit.hpp> // Generated at each build by cmake/build_commit.cmake.

namespace troupe {

std::string program_version() { return TROUPE_VERSION; }

std::string program_commit() { return TROUPE_COMMIT; }

std::string build_words() { return TROUPE_VERSION ", commit " TROUPE_COMMIT; }

} // namespace troupe
