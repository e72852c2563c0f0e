/// The flags that `init` and `join` share.
#pragma once

#include "apps/base/app_command.hpp"
#include "apps/node/config_settings.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace troupe::apps {

struct setup_options {
  std::string address; ///< A host. Empty: it is found out.
  std::string dir;
  config_settings settings; ///< For the config file.
  std::chrono::milliseconds deadline{120'000};
};

/// @pre `x` outlives the flags.
[[nodiscard]] std::vector<app_flag> setup_flags(setup_options& x);

} // namespace troupe::apps
