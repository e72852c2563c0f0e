/// `troupe key ca` prints the root of the certificates that nodes make.
#pragma once

#include "apps/base/app_command.hpp"

namespace troupe::apps {

[[nodiscard]] app_command key_ca_command();

} // namespace troupe::apps
