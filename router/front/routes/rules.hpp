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

/// How the address of a client is found, whatever the settings of a node say.
struct real_ip_table {
  std::vector<std::string> from{};
  std::string field{}; ///< In lower case.
  bool is_recursive = false;
};

struct rules {
  std::map<std::string, group_config> groups;
  std::vector<site> sites;
  std::vector<route> routes;

  std::map<std::string, limit_rule> limits;
  std::map<std::string, room_rule> rooms;
  std::shared_ptr<const value_maps> maps{}; ///< May be null.

  std::optional<real_ip_table> real_ip{};

  /// For requests that no route takes. Each route has its own copy.
  front::error_pages error_pages;

  /// Likely mistakes that an earlier release accepted, as "FILE:LINE: sentence". New rules must
  /// have none. Stored rules that have some are still used, and raise an alert.
  std::vector<std::string> doubts;

  /// Keeps all its regular expressions compiled.
  std::shared_ptr<const void> patterns{};
};

} // namespace troupe::router::front
