#include "router/front/routes/registration.hpp"

#include "actors/base/containers.hpp"

#include <algorithm>

namespace troupe::router::front {

error read_value(std::string_view text, registration& result) {
  const auto end = text.rfind('=');
  auto server
    = actors::parse_address(text.substr(end + 1)); // The whole text without one.
  if (end == std::string_view::npos || end == 0 || !server || server->port == 0)
    return fail(
      ec::invalid_argument, "'" + std::string{text}
                              + "' names no group and server; write it as "
                                "shop=10.0.0.1:8080");
  result = {std::string{text.substr(0, end)}, std::move(*server)};
  return {};
}

std::string print_value(const registration& x) {
  return x.group + "=" + to_string(x.server);
}

std::vector<registration>
add_registered(const std::set<registration>& all, front::rules& rules) {
  auto refused = std::vector<registration>{};
  for (const auto& x : all) {
    auto* found = find_or_null(rules.groups, x.group);
    if (found == nullptr || !found->registered) {
      refused.push_back(x);
      continue;
    }
    auto& servers = found->servers;
    if (std::ranges::find(servers, x.server, &server_config::address) != servers.end())
      continue;
    auto& added = servers.emplace_back(*found->registered);
    added.address = x.server;
  }
  return refused;
}

} // namespace troupe::router::front
