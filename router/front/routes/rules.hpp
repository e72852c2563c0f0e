/// The parsed routes file of the load balancer: groups of backend servers, and the routes to them.
#pragma once

#include "router/front/routes/group.hpp"
#include "router/front/routes/limit_rule.hpp"
#include "router/front/routes/room_rule.hpp"
#include "router/front/routes/route.hpp"
#include "router/front/routes/route_template.hpp"
#include "router/front/routes/site.hpp"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::router::front {

/// How to find a client's IP address behind proxies. Overrides the settings of each node.
struct real_ip_table {
  std::vector<std::string> from{}; ///< The networks of trusted proxies.
  std::string field{};             ///< The header with the address, in lower case.
  bool is_recursive = false;       ///< Skip trusted addresses in that header.
};

struct rules {
  std::map<std::string, group_config> groups;
  std::vector<site> sites; ///< Virtual hosts.
  std::vector<route> routes;

  std::map<std::string, limit_rule> limits; ///< Rate and concurrency limits.
  std::map<std::string, room_rule> rooms;   ///< Waiting rooms, which queue visitors.
  std::shared_ptr<const value_maps> maps{}; ///< As `map` in nginx. May be null.

  std::optional<real_ip_table> real_ip{};

  /// For requests that no route takes. Each route has its own copy.
  front::error_pages error_pages;

  /// Likely mistakes that an earlier release accepted, as "FILE:LINE: sentence". New rules must
  /// have none. Stored rules that have some are still used, and raise an alert.
  std::vector<std::string> doubts;

  std::shared_ptr<const void> patterns{}; ///< Keeps the file's regexes compiled.
};

} // namespace troupe::router::front
