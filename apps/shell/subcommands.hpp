/// The sub-commands of the program that administer a cluster: `shell`, `rules` and most of
/// `key`.
#pragma once

#include "apps/base/app_command.hpp"

namespace troupe::apps {

/// The command `shell`.
[[nodiscard]] app_command shell_command();

/// The command `rules`, for files with routing rules.
[[nodiscard]] app_command rules_command();

/// `troupe key ca` prints the root of the certificates that nodes make.
[[nodiscard]] app_command key_ca_command();

/// `troupe key list` asks all nodes who uses which key.
[[nodiscard]] app_command key_list_command();

/// Replaces the cluster key on all nodes while they run. If it is interrupted, the next run
/// continues: the key file says how far it has come.
[[nodiscard]] app_command key_rotate_command();

} // namespace troupe::apps
