/// `troupe shell`: runs commands on a cluster, as a client of the link protocol.
///
/// The commands come from the command line, from a terminal (with editing, history and
/// completion), or from standard input, one per line.
#pragma once

#include "actors/base/address.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace troupe::apps {

struct shell_options {
  /// Link address of a node.
  actors::address address{"127.0.0.1", 7400};

  /// Run in order until one fails. Empty: commands are read from stdin.
  std::vector<std::string> commands;

  /// Whether to print one line of JSON for each successful command.
  bool as_json = false;

  /// Limit for connecting, and for each reply.
  std::chrono::milliseconds deadline{5'000};
};

/// Returns the exit code: 0 for success, 1 when a command failed, 2 when a command was
/// wrong, 3 when no node could be reached. Errors go to stderr as "error: code:
/// sentence".
/// @pre called from the main thread.
[[nodiscard]] int run_shell(const shell_options& options);

} // namespace troupe::apps
