/// Finds the load balancer's route for a request: first the site (virtual host) by host and port,
/// then a route by path and conditions, in the order of nginx (docs/proxy/routes.md). Immutable. A
/// result is invalid if its search has spent the `match_budget`, the limit on regex work.
#pragma once

#include "router/front/routes/re2_pattern.hpp"
#include "router/front/routes/request_info.hpp"
#include "router/front/routes/rules.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::router::front {

class route_finder {
public:
  static constexpr auto none = static_cast<std::size_t>(-1);

  /// Fails with ec::invalid_config if an expression is wrong, or if a route or a site could
  /// never be reached because another one is equal.
  [[nodiscard]] static expected<route_finder> make(const front::rules& rules);

  /// Returns an index into `rules::sites`, or `none`.
  /// @pre `x.has_valid_host()`, because the time is quadratic in the number of dots in the host.
  [[nodiscard]] std::size_t site_of(const request_info& x, match_budget& budget) const;

  /// The route for what no other route of the site takes, or `none`.
  [[nodiscard]] std::size_t rest_of(std::size_t site) const {
    return site != none ? tables_[site].rest : none;
  }

  struct finding {
    std::size_t route = none; ///< An index into `rules::routes`.
    bool lacks_slash = false; ///< The path is that of the route without its last slash.

    friend bool operator==(const finding&, const finding&) = default;
  };

  struct search {
    std::size_t site = none;
    bool is_first = true;                         ///< No internal redirect has happened.
    bool is_again = false;                        ///< Retry routes with `route::again`.
    std::vector<std::size_t>* left_out = nullptr; ///< Gets routes whose conditions fail.
    mutable match_budget budget{};
  };

  /// Returns the route for `x` within the site `how.site`. @pre `rules` equal those of `make`.
  [[nodiscard]] finding
  find(const front::rules& rules, const search& how, const request_info& x) const;

  /// Returns the site's route called `name` whose conditions hold, or `none`.
  [[nodiscard]] std::size_t find_named(
    const front::rules& rules, const search& how, std::string_view name,
    const request_info& x) const;

  /// Sets `x.groups` to the captures of the route's regular expression, if the route has one.
  void capture(
    const front::rules& rules, std::size_t route, request_info& x,
    match_budget& budget) const;

private:
  using numbers = std::vector<std::size_t>;
  using by_text = std::map<std::string, numbers, std::less<>>;

  struct table {
    site_ports ports{};
    numbers first{};
    by_text exact{};
    by_text without_slash{};
    numbers patterns{};
    std::map<std::string, numbers, std::greater<>> prefixes{}; // Longer ones first.
    by_text named{};
    std::size_t rest = none;
  };

  [[nodiscard]] error add_site(const front::site& x, std::size_t number);
  [[nodiscard]] error add_to(numbers& sites, std::size_t number, const std::string& what);
  [[nodiscard]] error add_route(const front::rules& rules, std::size_t number);
  [[nodiscard]] std::size_t at_port(const numbers& sites, entrance x) const;
  [[nodiscard]] std::size_t
  by_host(const std::string& host, entrance x, match_budget& budget) const;
  [[nodiscard]] bool has_path(
    const front::route& route, std::size_t number, std::string_view path,
    match_budget& budget) const;

  std::vector<table> tables_;
  by_text hosts_; // Whole names, and those that begin with "*.".
  by_text heads_; // "www." for "www.*".
  std::vector<std::pair<text_pattern, std::size_t>> host_patterns_;
  numbers defaults_;
  std::vector<std::optional<text_pattern>> patterns_; // By route.
};

} // namespace troupe::router::front
