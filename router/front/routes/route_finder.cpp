#include "router/front/routes/route_finder.hpp"

#include "actors/base/letter_case.hpp"

#include <algorithm>

namespace troupe::router {

namespace {

/// Returns the name in a Host field, without a port and without a dot at the end.
std::string_view name_of(std::string_view host) {
  const auto port = host.rfind(':');
  if (port != std::string_view::npos && host.find(']', port) == std::string_view::npos)
    host = host.substr(0, port);
  if (host.ends_with('.'))
    host.remove_suffix(1);
  return host;
}

error twice(const front_route& x) {
  return fail(
    ec::invalid_config,
    "two routes for '" + x.location + "' of host '" + x.host + "'; remove one");
}

} // namespace

expected<route_finder> route_finder::make(const std::vector<front_route>& routes) {
  auto result = route_finder{};
  for (std::size_t i = 0; i < routes.size(); ++i) {
    const auto& x = routes[i];
    auto& own = result.sites_[lower_case(x.host)];
    if (x.how == front_route::match::regex) {
      auto pattern = text_pattern::compile(x.location);
      if (!pattern)
        return pattern.error();
      own.patterns.emplace_back(std::move(*pattern), i);
    } else if (x.how == front_route::match::exact) {
      if (!own.exact.emplace(x.location, i).second)
        return twice(x);
    } else if (!own.prefixes.emplace(x.location, i).second) {
      return twice(x);
    }
  }
  return result;
}

std::size_t route_finder::find(std::string_view host, std::string_view path) const {
  const auto* found = site_of(name_of(host));
  return found != nullptr ? found->find(path) : none;
}

const route_finder::site* route_finder::site_of(std::string_view host) const {
  const auto look_up = [this](std::string_view name) {
    const auto found = sites_.find(name);
    return found != sites_.end() ? &found->second : nullptr;
  };
  if (sites_.size() == 1 && sites_.begin()->first.empty())
    return &sites_.begin()->second;
  const auto name = lower_case(host);
  if (const auto* own = name.empty() ? nullptr : look_up(name))
    return own;
  for (auto dot = name.find('.'); dot != std::string::npos; dot = name.find('.', dot + 1))
    if (const auto* wild = look_up("*" + name.substr(dot)))
      return wild;
  return look_up("");
}

std::size_t route_finder::site::find(std::string_view path) const {
  if (const auto found = exact.find(path); found != exact.end())
    return found->second;
  for (const auto& [pattern, route] : patterns)
    if (pattern.matches(path))
      return route;
  // A longer prefix comes before a shorter one that begins it.
  const auto found
    = std::find_if(prefixes.lower_bound(path), prefixes.end(), [path](const auto& x) {
        return path.starts_with(x.first);
      });
  return found != prefixes.end() ? found->second : none;
}

} // namespace troupe::router
