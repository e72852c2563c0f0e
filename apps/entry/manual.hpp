/// The manual page of a program, made from the descriptions of its commands.
#pragma once

#include "apps/base/app_command.hpp"

#include <string>
#include <vector>

namespace troupe::apps {

/// Returns the roff source of the page for section 1, in man(7) macros. Omits hidden flags.
[[nodiscard]] std::string manual_page(
  const std::string& program, const std::string& version,
  const std::vector<app_command>& commands);

} // namespace troupe::apps
