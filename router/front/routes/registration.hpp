/// Backend servers that join a group of the load balancer by themselves, or that an operator adds
/// with the shell, instead of being listed in the routes file.
/// The registry, a directory that all nodes copy, has one entry of registrations for each node and
/// one for the catalog (the cluster-wide store), in the format of `print_value`.
#pragma once

#include "actors/base/address.hpp"
#include "router/front/routes/rules.hpp"

#include <compare>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front {

struct registration {
  std::string group; ///< The name of the server group, an `upstream` in nginx.
  actors::address server;

  friend auto operator<=>(const registration&, const registration&) = default;
};

/// Parses "shop=10.0.0.1:8080", for settings (base/config_value.hpp).
[[nodiscard]] error read_value(std::string_view text, registration& result);
[[nodiscard]] std::string print_value(const registration& x);

/// Adds the servers to their groups, except those already listed. Returns those no group accepts.
std::vector<registration>
add_registered(const std::set<registration>& all, front::rules& rules);

} // namespace troupe::router::front
