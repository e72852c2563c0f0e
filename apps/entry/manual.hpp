/// The manual page of a program, made from the descriptions of its commands.
#pragma once

#include "apps/base/app_command.hpp"

#include <string>
#include <vector>

namespace troupe::apps {

/// The page for section 1, in the macros of man(7). It leaves hidden flags out.
[[nodiscard]] std::string manual_page(
  const std::string& program, const std::string& version,
  const std::vector<app_command>& commands);

} // namespace troupe::apps
