/// Converts errors of the operating system to troupe's errors.
#pragma once

#include "actors/base/error.hpp"

#include <string>

namespace troupe::actors {

/// Returns the error "`what`: reason" for the errno value `number`. The code is
/// ec::not_found for ENOENT, ec::in_use for EADDRINUSE, and ec::system for all others.
[[nodiscard]] error system_error(const std::string& what, int number);

} // namespace troupe::actors
