/// The keys of a route that are a short form of a named limit, for each address and node.
#pragma once

#include <cstdint>

namespace troupe::router::front {

struct client_limits_config {
  std::uint32_t rate_max = 0;   ///< Requests in a second. 0: no limit.
  std::uint32_t burst_max = 0;  ///< Requests above that rate, after a pause.
  std::uint32_t active_max = 0; ///< Requests at a time. 0: no limit.

  [[nodiscard]] bool any() const { return rate_max > 0 || active_max > 0; }

  friend bool operator==(const client_limits_config&, const client_limits_config&)
    = default;
};

} // namespace troupe::router::front
