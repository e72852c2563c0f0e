/// Lists the parts of a node: components that each describe their settings, actors and commands. A
/// new feature adds one line to `node_parts`.
#pragma once

#include "actors/parts/part.hpp"
#include "apps/base/admin_client.hpp"

#include <functional>
#include <string_view>
#include <vector>

namespace troupe::apps {

/// All parts, in the order in which their actors start.
[[nodiscard]] const std::vector<parts::part>& node_parts();

/// The node itself: its name, its lifecycle, its log.
[[nodiscard]] parts::part node_part();

/// Hosts the services of the user's program. Needs a `service_maker` in the node's service locator.
[[nodiscard]] parts::part services_part();

/// A subcommand that `troupe shell` runs itself, not on a node, as it reads a large local file.
struct local_action {
  /// `ask` turns the arguments into an rpc, and `view` computes the result from its reply.
  template <class Query>
  local_action(
    std::string_view name, bool (*selects)(const parts::invocation&),
    expected<Query> (*ask)(const parts::invocation&),
    expected<parts::shown> (*view)(
      const parts::invocation&, const typename Query::Reply&))
      : command{name}, matches{selects} {
    check = [ask](const parts::invocation& x) {
      const auto query = ask(x);
      return query ? error{} : query.error();
    };
    run = [ask, view](const parts::invocation& x, admin_client& node, duration deadline) {
      const auto reply = node.ask(*ask(x), deadline);
      return reply ? view(x, *reply) : reply.error();
    };
  }

  std::string_view command;                  ///< The shell command, such as "sql".
  bool (*matches)(const parts::invocation&); ///< Whether arguments select it.
  std::function<error(const parts::invocation&)> check; ///< Validates the arguments.
  /// Queries the node, and returns the output to show. @pre `check` has accepted the arguments.
  std::function<expected<parts::shown>(const parts::invocation&, admin_client&, duration)>
    run;
};

[[nodiscard]] std::vector<local_action> local_actions();

} // namespace troupe::apps
