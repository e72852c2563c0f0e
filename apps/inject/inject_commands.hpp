/// The shell commands `inject` and `heal`, which start and end test faults in running nodes. The
/// caller connects to each node directly, as a client. Injected faults never affect client
/// connections, so the commands also reach nodes that cannot reach each other.
#pragma once

#include "actors/parts/command.hpp"
#include "apps/base/admin_client.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace troupe::apps {

/// Describes both commands. Their member `run` is empty: use `run_inject`.
[[nodiscard]] std::vector<parts::command> inject_commands();

[[nodiscard]] bool is_inject_command(std::string_view name);

/// Validates the arguments `given` of the command `name`, without contacting a node.
[[nodiscard]] error check_inject(std::string_view name, const parts::invocation& given);

/// Runs the command `name`, `inject` or `heal`. Returns its output, as JSON and as a table.
/// @pre `client` is connected, and `check_inject` returns none.
[[nodiscard]] expected<parts::shown> run_inject(
  admin_client& client, duration deadline, std::string_view name,
  const parts::invocation& given);

/// Returns the tab completions for the first argument of `inject`: fault names and "list".
[[nodiscard]] std::vector<std::string> fault_words();

} // namespace troupe::apps
