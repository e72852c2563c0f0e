/// Backend servers that join a group of the load balancer by themselves, or that an operator adds
/// with the shell, instead of being listed in the routes file.
///
/// Nodes and the catalog announce them in the registry: each has one entry with all its
/// registrations, as `print_value` writes them.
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
  std::string group;
  actors::address server;

  friend auto operator<=>(const registration&, const registration&) = default;
};

/// For settings (base/config_value.hpp): "shop=10.0.0.1:8080".
[[nodiscard]] error read_value(std::string_view text, registration& result);
[[nodiscard]] std::string print_value(const registration& x);

/// Adds the servers to their groups, unless a group lists a server itself. Returns those that
/// no group accepts.
std::vector<registration>
add_registered(const std::set<registration>& all, front::rules& rules);

} // namespace troupe::router::front
