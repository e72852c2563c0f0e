/// The node modules (*parts*) of the HTTP load balancer (*front*), and its shell command `front`.
#pragma once

#include "actors/parts/command.hpp"
#include "actors/parts/part.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front {

/// A subcommand of `front` that another module adds. The `*_actions` functions return them.
struct action {
  std::string_view name;      ///< The first argument of the command.
  std::string_view arguments; ///< Shown in the help: "[URL] [--tag TAG]".
  std::string_view about;     ///< Continues "front NAME ...", without a full stop.
  std::vector<parts::flag> flags{};
  parts::command_run run{};
};

/// The HTTP load balancer. Off unless front.listen is set. `actions` are added to its command.
[[nodiscard]] parts::part front_part(std::vector<action> actions = {});

/// The text of the file `front.routes`, as the node has read it at its start.
struct file_text {
  std::optional<std::string> text;
};

[[nodiscard]] parts::command front_command(std::vector<action> actions);

[[nodiscard]] parts::part front_cache_part(); ///< The response cache.
[[nodiscard]] std::vector<action> cache_actions();

[[nodiscard]] parts::part front_limits_part(); ///< Rate limits.
[[nodiscard]] std::vector<action> limits_actions();

[[nodiscard]] parts::part front_room_part(); ///< Waiting rooms for excess visitors.
[[nodiscard]] std::vector<action> room_actions();

/// Gives the load balancer its TLS certificates: from files, the cluster's metadata, and ACME.
[[nodiscard]] parts::part certificates_part();

} // namespace troupe::router::front
