/// What a call does when an attempt fails, and whether it goes to several providers.
#pragma once

#include "actors/base/error.hpp"

#include <cstdint>
#include <string_view>
#include <vector>

namespace troupe::router {

enum class cluster_mode : std::uint8_t {
  /// Try other providers, up to `retry_count` times.
  failover,
  failfast, ///< Fail at once.
  failsafe, ///< Answer with an empty reply. The log says what went wrong.
  /// Store the call, answer with an empty reply, and repeat the call until it succeeds.
  failback,
  /// Ask several providers at once. The first success wins, and the others are cancelled.
  forking,
  /// Ask all providers. Fail if one of them fails.
  broadcast,
  /// The same, and merge the replies: lists are joined, and of other fields the last one
  /// that is set counts.
  mergeable,
  of_app, ///< A function decides; see `app_mode.hpp`.
};

[[nodiscard]] std::string_view to_string(cluster_mode x);

/// Those of troupe, in the order in which messages list them.
[[nodiscard]] const std::vector<cluster_mode>& cluster_modes();

/// Fails with ec::invalid_argument.
[[nodiscard]] error read_cluster_mode(std::string_view text, cluster_mode& result);

/// Whether one call goes to several providers.
[[nodiscard]] bool asks_several(cluster_mode x);

} // namespace troupe::router
