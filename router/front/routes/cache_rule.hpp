/// What a route says about the response cache. docs/proxy/cache.md describes each member by key.
#pragma once

#include "actors/base/config.hpp"
#include "router/front/routes/route_template.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace troupe::router::front {

struct cache_rule {
  // These three apply where the response does not name the time.
  std::chrono::milliseconds fresh_for{0}; ///< The key `for`.
  std::chrono::milliseconds stale{0};
  std::chrono::milliseconds stale_if_error{0};

  /// Those to which `fresh_for` applies.
  std::vector<std::uint32_t> statuses{200, 203, 204, 300, 301, 308, 404, 410};

  std::chrono::milliseconds wait_max{5'000};
  byte_size page_max = mib(8);
  bool with_cookies = false;
  bool strict_purges = true;
  std::vector<route_template> tags{};

  /// A route to a service has the key itself, and so says that its methods only read. A key that
  /// it has inherited says nothing about them.
  bool is_for_service = false;

  /// Differs for each route, and after each change of routes or sites. Part of the key of a page,
  /// so that no page is sent under other rules than those that have fetched it.
  std::string version{};
};

} // namespace troupe::router::front
