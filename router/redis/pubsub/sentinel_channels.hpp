/// The channels on which a node tells its own clients of Redis Sentinel about a new master.
///
/// Subscriptions to them stay in their connection. So no client can publish to them, they need no
/// right, and the death of another node does not close them just when they are needed.
#pragma once

#include "actors/base/containers.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

struct sentinel_event {
  std::string channel;
  std::vector<std::string> texts; ///< One message for each name of the master.

  /// Whether the pattern `*` gets it. Lettuce needs that, but it would surprise other programs.
  bool reaches_catch_all = false;
};

/// Whether libraries subscribe to this channel or pattern at a sentinel.
[[nodiscard]] inline bool is_sentinel_topic(std::string_view name, bool is_pattern) {
  constexpr auto names = std::to_array<std::string_view>(
    {"+switch-master", "+sdown", "-sdown", "[-+]sdown", "+odown", "-odown", "[-+]odown",
     "+slave", "+sentinel", "+slave-reconf-done", "+replica-reconf-done"});
  // node-redis omits the plus sign.
  return has_element(names, name) || (is_pattern && name == "switch-master");
}

} // namespace troupe::router::redis
