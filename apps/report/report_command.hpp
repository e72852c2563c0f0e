/// `troupe report`: packs what a bug report needs into one file.
#pragma once

#include "apps/base/app_command.hpp"

#include <string>

namespace troupe::apps {

/// `program` is also the name of its unit of systemd.
[[nodiscard]] app_command report_command(const std::string& program);

} // namespace troupe::apps
