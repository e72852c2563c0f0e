/// The commands `init` and `join`, which set this machine up as a node, and `protos`.
#pragma once

#include "apps/base/app_command.hpp"

#include <string>
#include <vector>

namespace troupe::apps {

struct program_names {
  std::string name;  ///< Names the program's folders, systemd unit and user.
  std::string typed; ///< As the user typed it; for commands shown as hints.
};

/// Creates a cluster, and prints the `join` command to run on further machines.
[[nodiscard]] app_command init_command(program_names program);

/// Fetches the cluster key (the nodes' shared secret) with a join token, and joins the cluster.
[[nodiscard]] app_command join_command(program_names program);

/// Writes the .proto files that users without the C++ package need.
[[nodiscard]] app_command protos_command();

/// Lets those commands that ask a node use the node and the key that `init` or `join` has made on
/// this machine, unless the user names another node or key.
void use_own_node_by_default(
  std::vector<app_command>& commands, const std::string& program);

/// The config file of `init`, `join` or the package on this machine. Empty if there is none.
[[nodiscard]] std::string own_config_file(const std::string& program);

/// The files to which this machine's node writes its log and its crash output.
[[nodiscard]] std::vector<std::string> own_log_files(const std::string& program);

} // namespace troupe::apps
