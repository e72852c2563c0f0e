/// Reads a whole file that the user has named.
#pragma once

#include "actors/base/error.hpp"

#include <string>
#include <string_view>

namespace troupe::actors {

/// Reads the file `path`. `what` describes the file in error messages ("the scenario").
/// Fails with ec::not_found, ec::too_large above 1 GiB, or ec::system when the file cannot be read.
[[nodiscard]] expected<std::string>
read_text(const std::string& what, const std::string& path);

/// Like `read_text`, but refuses pipes and devices, which could block a node. The limit is 64 MiB.
[[nodiscard]] expected<std::string>
read_regular_file(const std::string& what, const std::string& path);

/// Marks a parameter of a `troupe shell` command as a file name, if used as `parameter::kind`. The
/// shell reads the file, and the command gets its content.
inline constexpr auto file_parameter = std::string_view{"file"};

} // namespace troupe::actors
