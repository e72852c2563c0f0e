/// `troupe report`: packs what a bug report needs into one file.
#pragma once

#include "apps/base/app_command.hpp"

#include <functional>
#include <string>
#include <vector>

namespace troupe::apps {

/// `program` is also the name of its unit of systemd.
/// @param own_logs Finds the log files of this machine's node.
[[nodiscard]] app_command report_command(
  const std::string& program, std::function<std::vector<std::string>()> own_logs);

} // namespace troupe::apps
