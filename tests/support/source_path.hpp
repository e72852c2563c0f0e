/// Finds the files of the checkout that tests read.
#pragma once

#include <string>

namespace troupe::test {

/// `path` counts from the root of the project.
[[nodiscard]] std::string source_path(const std::string& path);

} // namespace troupe::test
