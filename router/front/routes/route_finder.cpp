#include "router/front/routes/route_finder.hpp"

#include "actors/base/containers.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace troupe::router::front {

namespace {

error mistake_at(const std::string& origin, const std::string& sentence) {
  return fail(ec::invalid_config, origin.empty() ? sentence : origin + ": " + sentence);
}

bool has_conditions(const route& x) {
  return x.only_unencrypted || !x.methods.empty() || x.when_path || !x.conditions.empty();
}

bool has_method(const route& x, std::string_view method) {
  return x.methods.empty() || std::ranges::any_of(x.methods, [&](const std::string& y) {
           return y == method || (y == "GET" && method == "HEAD");
         });
}

bool conditions_hold(
  const route_finder& finder, const front::rules& rules, std::size_t number,
  const request_info& x, match_budget& budget) {
  const auto& route = rules.routes[number];
  if ((route.only_unencrypted && x.is_encrypted) || !has_method(route, x.head->method))
    return false;
  if (route.when_path && !route.when_path->matches(x.bare, budget))
    return false;
  if (route.conditions.empty())
    return true;
  const auto all_hold = [&](const request_info& info) {
    return std::ranges::all_of(route.conditions, [&](const route_condition& y) {
      return y.pattern.matches(
               y.subject.expand(info, template_place::plain, budget), budget)
             == y.must_match;
    });
  };
  const auto needs_groups
    = std::ranges::any_of(route.conditions, [](const route_condition& y) {
        return y.subject.highest_group() > 0;
      });
  if (!needs_groups && x.path == x.bare)
    return all_hold(x);
  auto own = x;
  own.path = x.bare; // Otherwise a parameter would avoid the route.
  finder.capture(rules, number, own, budget);
  const auto result = all_hold(own);
  x.map_values = own.map_values;
  return result;
}

/// Asks routes whether they take a request.
struct route_trial {
  const route_finder& finder;
  const front::rules& rules;
  const route_finder::search& how;
  const request_info& request;

  [[nodiscard]] bool takes(std::size_t route) const {
    const auto result = conditions_hold(finder, rules, route, request, how.budget);
    if (!result && how.left_out != nullptr && !has_element(*how.left_out, route))
      how.left_out->push_back(route);
    return result;
  }

  [[nodiscard]] std::size_t first_of(const std::vector<std::size_t>& routes) const {
    for (const auto x : routes)
      if (takes(x))
        return x;
    return route_finder::none;
  }

  template <class Map>
  [[nodiscard]] std::size_t first_at(const Map& all, std::string_view key) const {
    auto* found = find_or_null(all, key);
    return found != nullptr ? first_of(*found) : route_finder::none;
  }

  /// In `all`, a longer prefix comes before a shorter one that begins it.
  template <class Map>
  [[nodiscard]] std::size_t longest_prefix(const Map& all, std::string_view path) const {
    for (auto i = all.lower_bound(path); i != all.end();) {
      if (!path.starts_with(i->first)) {
        const auto shared_end = std::ranges::mismatch(path, i->first).in1;
        i = all.lower_bound(std::string_view{path.begin(), shared_end});
      } else if (const auto found = first_of((i++)->second);
                 found != route_finder::none) {
        return found;
      }
    }
    return route_finder::none;
  }
};

bool share_a_port(const site_ports& a, const site_ports& b) {
  return (a.http && b.http) || (a.https && b.https)
         || std::ranges::find_first_of(a.numbers, b.numbers) != a.numbers.end();
}

} // namespace

// -- making it

expected<route_finder> route_finder::make(const front::rules& rules) {
  auto result = route_finder{};
  result.patterns_.resize(rules.routes.size());
  for (std::size_t i = 0; i < rules.sites.size(); ++i)
    if (const auto wrong = result.add_site(rules.sites[i], i)) {
      const auto own = std::ranges::find(rules.routes, i, &front::route::site);
      if (own != rules.routes.end() && own->is_short_form)
        return mistake_at(
          own->origin, "a site has the hosts of this route; move the route into it");
      return mistake_at(own != rules.routes.end() ? own->origin : "", sentence_of(wrong));
    }
  for (std::size_t i = 0; i < rules.routes.size(); ++i)
    if (const auto wrong = result.add_route(rules, i))
      return mistake_at(rules.routes[i].origin, sentence_of(wrong));
  return result;
}

error route_finder::add_to(numbers& sites, std::size_t number, const std::string& what) {
  for (const auto other : sites)
    if (other != number && share_a_port(tables_[other].ports, tables_[number].ports))
      return fail(
        ec::invalid_config, "another site on the same port is " + what + "; remove one");
  sites.push_back(number);
  return {};
}

error route_finder::add_site(const front::site& x, std::size_t number) {
  tables_.push_back({.ports = x.ports});
  for (const auto& host : x.hosts) {
    if (host.starts_with('~')) {
      auto pattern = text_pattern::compile(host.substr(1));
      if (!pattern)
        return pattern.error();
      host_patterns_.emplace_back(std::move(*pattern), number);
      continue;
    }
    auto& sites
      = host.ends_with(".*") ? heads_[host.substr(0, host.size() - 1)] : hosts_[host];
    if (auto wrong = add_to(sites, number, "for '" + host + "'"))
      return wrong;
  }
  return x.is_default ? add_to(defaults_, number, "the default") : error{};
}

error route_finder::add_route(const front::rules& rules, std::size_t number) {
  const auto& x = rules.routes[number];
  auto& own = tables_.at(x.site);
  auto* equals = &own.patterns;
  switch (x.how) {
    case front::route::match::regex: {
      auto pattern = text_pattern::compile(x.location);
      if (!pattern)
        return pattern.error();
      patterns_[number] = std::move(*pattern);
      break;
    }
    case front::route::match::rest:
      own.rest = number;
      return {};
    case front::route::match::name:
      equals = &own.named[x.location];
      break;
    case front::route::match::exact:
      equals = &own.exact[x.location];
      break;
    case front::route::match::prefix:
      equals = &own.prefixes[x.location];
      break;
  }
  if (x.first) {
    own.first.push_back(number);
    return {};
  }
  if (
    equals != &own.patterns && !equals->empty()
    && !has_conditions(rules.routes[equals->back()]))
    return fail(
      ec::invalid_config, "two routes for '" + x.location + "' of host '" + x.host
                            + "'; remove one, or put the one with conditions first");
  equals->push_back(number);
  const auto is_path
    = x.how == front::route::match::prefix || x.how == front::route::match::exact;
  if (x.slash_redirect && is_path && !x.group.empty() && x.location.ends_with('/'))
    own.without_slash[x.location.substr(0, x.location.size() - 1)].push_back(number);
  return {};
}

// -- the site

// A site that names the number of the port comes before one for all ports of its kind.
std::size_t route_finder::at_port(const numbers& sites, entrance x) const {
  auto result = none;
  for (const auto site : sites) {
    const auto& ports = tables_[site].ports;
    if (has_element(ports.numbers, x.port))
      return site;
    if (x.is_encrypted ? ports.https : ports.http)
      result = site;
  }
  return result;
}

std::size_t
route_finder::by_host(const std::string& host, entrance x, match_budget& budget) const {
  const auto look_up = [&](const by_text& all, std::string_view name) {
    auto* found = find_or_null(all, name);
    return found != nullptr ? at_port(*found, x) : none;
  };
  auto result = look_up(hosts_, host);
  for (auto dot = host.find('.'); result == none && dot != std::string::npos;
       dot = host.find('.', dot + 1))
    result = look_up(hosts_, "*" + host.substr(dot));
  for (auto dot = host.rfind('.'); result == none && dot != std::string::npos && dot > 0;
       dot = host.rfind('.', dot - 1))
    result = look_up(heads_, std::string_view{host}.substr(0, dot + 1));
  for (const auto& [pattern, site] : host_patterns_)
    if (result == none && pattern.matches(host, budget))
      result = at_port({site}, x);
  return result;
}

std::size_t route_finder::site_of(const request_info& x, match_budget& budget) const {
  const auto has_hosts = !hosts_.empty() || !heads_.empty() || !host_patterns_.empty();
  const auto found = has_hosts ? by_host(x.host(), x.entrance, budget) : none;
  return found != none ? found : at_port(defaults_, x.entrance);
}

// -- the route

bool route_finder::has_path(
  const front::route& route, std::size_t number, std::string_view path,
  match_budget& budget) const {
  if (const auto& pattern = patterns_[number])
    return pattern->matches(path, budget);
  return route.how == front::route::match::exact ? path == route.location
                                                 : path.starts_with(route.location);
}

route_finder::finding route_finder::find(
  const front::rules& rules, const search& how, const request_info& x) const {
  if (how.site == none)
    return {};
  const auto& own = tables_[how.site];
  const auto trial = route_trial{*this, rules, how, x};
  const auto path = std::string_view{x.bare};
  const auto first_with_path = [&](const numbers& routes) {
    for (const auto number : routes) {
      const auto& route = rules.routes[number];
      const auto is_tried = how.is_first || !route.first || (how.is_again && route.again);
      if (is_tried && has_path(route, number, path, how.budget) && trial.takes(number))
        return number;
    }
    return none;
  };
  if (const auto found = first_with_path(own.first); found != none)
    return {found};
  if (const auto found = trial.first_at(own.exact, path); found != none)
    return {found};
  // A request keeps the first value that it gets from a map, even after a `go_to`. The prefix's
  // conditions may read maps, but a regular expression can still win. So set those values aside.
  const auto earlier_values = x.map_values;
  const auto longest = trial.longest_prefix(own.prefixes, path);
  auto values_of_prefix = std::exchange(x.map_values, earlier_values);
  if (longest == none || rules.routes[longest].location != path)
    if (const auto found = trial.first_at(own.without_slash, path); found != none)
      return {found, true};
  if (longest == none || !rules.routes[longest].before_regex)
    if (const auto found = first_with_path(own.patterns); found != none)
      return {found};
  if (x.map_values == earlier_values)
    x.map_values = std::move(values_of_prefix);
  else // Add the prefix's values to those of the expressions that have failed.
    std::ignore = trial.longest_prefix(own.prefixes, path);
  return {longest != none ? longest : own.rest};
}

std::size_t route_finder::find_named(
  const front::rules& rules, const search& how, std::string_view name,
  const request_info& x) const {
  return how.site == none
           ? none
           : route_trial{*this, rules, how, x}.first_at(tables_[how.site].named, name);
}

void route_finder::capture(
  const front::rules& rules, std::size_t route, request_info& x,
  match_budget& budget) const {
  const auto& when_path = rules.routes[route].when_path;
  const auto& pattern = when_path ? when_path : patterns_[route];
  // With the parameters if possible, because one of them may name the session.
  if (
    pattern && !pattern->capture(x.path, x.groups, budget)
    && !pattern->capture(x.bare, x.groups, budget))
    x.groups.clear();
}

} // namespace troupe::router::front
