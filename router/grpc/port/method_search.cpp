#include "router/grpc/port/method_search.hpp"

#include "actors/base/nearest.hpp"
#include "router/calls/description_wire.hpp"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

namespace troupe::router::grpc {

serving_state serving_state_of(const choice_table* routes) {
  // Statistics outlive the providers.
  if (
    routes == nullptr
    || (routes->traits().methods.empty() && !routes->statistics_of(describe_method)))
    return serving_state::unknown;
  return std::ranges::any_of(
           routes->providers(), [](const auto& x) { return x.weight > 0; })
           ? serving_state::serving
           : serving_state::not_serving;
}

status missing_method(
  const choice_table* routes, const std::string& service, const std::string& method) {
  if (
    routes == nullptr || routes->lacks_rules()
    || (routes->traits().methods.empty() && routes->statistics_of(method)))
    return grpc_status_of(
      fail(ec::unreachable, fmt::format("no provider of {} is known", service)));
  if (serving_state_of(routes) == serving_state::unknown)
    return {grpc_code::unimplemented, fmt::format("there is no service {}", service)};
  auto names = std::vector<std::string>{};
  for (const auto& [name, traits] : routes->traits().methods)
    names.push_back(name);
  const auto guess = nearest(method, names);
  auto text = fmt::format("{} has no method '{}'", service, method);
  const auto& all = routes->providers();
  if (const auto earlier = std::ranges::find(all, false, &route_provider::takes_metadata);
      routes->traits().passes_through && earlier != all.end())
    text += fmt::format(
      "; if it takes a stream of requests, upgrade the node {}", earlier->who.node);
  if (!guess.empty())
    text += fmt::format("; did you mean '{}'?", guess);
  return {grpc_code::unimplemented, std::move(text)};
}

} // namespace troupe::router::grpc
