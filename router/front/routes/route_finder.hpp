/// Finds the route of a request.
///
/// The host comes first: its own name, then the longest `*.` that fits, then the routes
/// without a host. Within a host, an exact location wins, then the first regular expression
/// that matches, then the longest prefix. This is the order of nginx.
#pragma once

#include "actors/base/error.hpp"
#include "router/front/routes/re2_pattern.hpp"
#include "router/front/routes/rules.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::router {

class route_finder {
public:
  /// Fails with ec::invalid_config if an expression is wrong, or two routes are equal.
  [[nodiscard]] static expected<route_finder>
  make(const std::vector<front_route>& routes);

  /// Returns the index of the route, or `none`. `host` may have a port. `path` is normal
  /// (path.hpp).
  [[nodiscard]] std::size_t find(std::string_view host, std::string_view path) const;
  static constexpr auto none = static_cast<std::size_t>(-1);

private:
  struct site {
    std::map<std::string, std::size_t, std::less<>> exact;
    std::vector<std::pair<text_pattern, std::size_t>> patterns;
    std::map<std::string, std::size_t, std::greater<>> prefixes; // Longer ones first.

    [[nodiscard]] std::size_t find(std::string_view path) const;
  };

  [[nodiscard]] const site* site_of(std::string_view host) const;

  std::map<std::string, site, std::less<>> sites_;
};

} // namespace troupe::router
