/// The commands `inject` and `heal`, which can concern several nodes.
///
/// Whoever runs them connects to each node directly, as a client. Injected faults never affect
/// connections of clients, so they also reach nodes that cannot reach each other.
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

/// Returns an error if the arguments are wrong, or none.
[[nodiscard]] error check_inject(std::string_view name, const parts::invocation& given);

/// Runs `inject` or `heal`.
/// @pre `client` is connected, and `check_inject` returns none.
[[nodiscard]] expected<parts::shown> run_inject(
  admin_client& client, duration deadline, std::string_view name,
  const parts::invocation& given);

/// Candidates for the first argument of `inject`.
[[nodiscard]] std::vector<std::string> fault_words();

} // namespace troupe::apps
