/// `troupe report`: packs what a bug report needs into one file.
#pragma once

#include "apps/base/app_command.hpp"

#include <functional>
#include <string>
#include <vector>

namespace troupe::apps {

/// Returns the subcommand. `program` is the name of this program and of its systemd unit.
/// @param own_logs Finds the log files of this machine's node.
[[nodiscard]] app_command report_command(
  const std::string& program, std::function<std::vector<std::string>()> own_logs);

} // namespace troupe::apps
