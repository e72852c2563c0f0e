/// The sub-commands of the program that administer a cluster: `shell`, `rules` and most of `key`.
#pragma once

#include "apps/base/app_command.hpp"

namespace troupe::apps {

/// `troupe shell` is the operator's prompt, which runs admin commands on a node.
[[nodiscard]] app_command shell_command();

/// `troupe rules` handles files of routing rules, which say which nodes get a service's calls.
[[nodiscard]] app_command rules_command();

/// `troupe key ca` prints the root CA certificate of the TLS certificates that nodes issue.
[[nodiscard]] app_command key_ca_command();

/// `troupe key list` asks all nodes who uses which login key.
[[nodiscard]] app_command key_list_command();

/// `troupe key rotate` replaces the cluster key (the nodes' shared secret) on all running nodes.
/// After an interruption, the next run resumes from the progress that the key file shows.
[[nodiscard]] app_command key_rotate_command();

} // namespace troupe::apps
