#include "tests/support/source_path.hpp"

namespace troupe::test {

std::string source_path(const std::string& path) { return TROUPE_SOURCE_DIR "/" + path; }

} // namespace troupe::test
