#include "router/front/routes/front_file.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "actors/os/read_text.hpp"
#include "actors/toml/reader.hpp"
#include "router/front/routes/passwords.hpp"
#include "router/front/routes/route_finder.hpp"
#include "router/front/routes/table_file.hpp"
#include "router/http/characters.hpp"

#include <algorithm>
#include <filesystem>
#include <limits>
#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::front {

namespace {

site_ports read_ports(const toml_entry& x) {
  auto result = site_ports{.http = false, .https = false};
  for (const auto& item : items_of(x)) {
    const auto text = item.is_text() ? lower_case(item.text())
                                     : std::to_string(item.whole_number(1, 65'535));
    if (text == "http")
      result.http = true;
    else if (text == "https")
      result.https = true;
    else if (troupe::read_value(text, result.numbers.emplace_back()))
      item.reject(R"(a port is "http", "https" or a number)");
  }
  if (items_of(x).empty())
    x.reject("a site without ports gets no requests; leave the key out for all ports");
  return result;
}

site_tls read_tls(const toml_entry& x, const front::site& site) {
  if (x.is_table()) {
    x.allow_only({"certificate", "key"});
    return {
      .certificate = x.need("certificate").text(),
      .key = x.has("key") ? x.need("key").text() : std::string{}};
  }
  if (!x.is_text() || lower_case(x.text()) != "auto")
    x.reject(R"(tls is "auto", or {certificate = "PATH", key = "PATH"})");
  const auto is_pattern
    = [](const std::string& y) { return y.find_first_of("*~[") != std::string::npos; };
  if (site.hosts.empty() || std::ranges::any_of(site.hosts, is_pattern))
    x.reject("tls = \"auto\" needs hosts, each a whole name without * or ~");
  return {.is_automatic = true};
}

site read_site(const toml_entry& x) {
  auto result = site{};
  for (const auto& item :
       x.has("hosts") ? items_of(x.need("hosts")) : std::vector<toml_entry>{}) {
    const auto host = item.text();
    if (const auto problem = host_problem(host, true); !problem.empty())
      item.reject(problem);
    result.hosts.push_back(host.starts_with('~') ? host : lower_case(host));
  }
  result.is_default = x.has("default") ? x.need("default").truth() : result.hosts.empty();
  if (!result.is_default && result.hosts.empty())
    x.reject("a site needs hosts, or default = true");
  if (const auto ports = x.find("ports"))
    result.ports = read_ports(*ports);
  if (const auto tls = x.find("tls"))
    result.tls = read_tls(*tls, result);
  return result;
}

real_ip_table read_real_ip(const toml_entry& x) {
  x.allow_only({"trusted_proxies", "real_ip_field", "real_ip_recursive"});
  auto result = real_ip_table{
    .field = lower_case(x.need("real_ip_field").text()),
    .is_recursive = x.has("real_ip_recursive") && x.need("real_ip_recursive").truth()};
  x.check(
    "real_ip_field", is_token(result.field), "must name a field, such as X-Real-IP");
  for (const auto& item : items_of(x.need("trusted_proxies"))) {
    if (address_rules{}.add(item.text(), true) || lower_case(item.text()) == "all")
      item.reject("write an IP address or a network, such as 10.0.0.0/8");
    result.from.push_back(item.text());
  }
  return result;
}

/// What routes have that neither they nor their site set.
route defaults_of_sites(route result) {
  result.is_short_form = false;
  result.slash_redirect = true;
  result.precompressed = true;
  result.buffer_request = true;
  result.buffer_response = true;
  result.rewrite_redirects.is_automatic = true;
  result.cookie_path.is_automatic = true;
  result.accel_redirect = true;
  result.gzip = true;
  return result;
}

bool has_words_of_nginx(std::string_view text) {
  static const auto pattern = *text_pattern::compile(
    R"((?m)^[ \t]*((http|server|events)\s*\{|(location|upstream|server_name|proxy_\w+|try_files|add_header|client_max_body_size)\s))");
  return pattern.matches(text);
}

class rules_reader {
public:
  rules read(const toml_entry& root) {
    const auto known = toml_entry::names{"groups", "sites", "routes", "error_pages",
                                         "limits", "rooms", "maps",   "real_ip"};
    if (const auto unknown = root.find_unknown(known))
      reject_unknown(*unknown, known);
    if (const auto table = root.find("real_ip"))
      result_.real_ip = read_real_ip(*table);
    if (const auto groups = root.find("groups"))
      read_groups(*groups);
    if (const auto maps = root.find("maps"))
      read_maps(*maps, result_);
    if (const auto limits = root.find("limits"))
      read_limit_rules(*limits, result_);
    if (const auto rooms = root.find("rooms"))
      read_room_rules(*rooms, result_);
    if (const auto pages = root.find("error_pages"))
      read_error_pages(*pages, result_.error_pages);
    auto defaults = front::route{};
    defaults.is_short_form = true;
    defaults.error_pages = result_.error_pages;
    for (const auto& x : tables_of(root, "routes"))
      add_route(x, defaults, doubt_list{result_.doubts});
    for (const auto& x : tables_of(root, "sites"))
      add_site(x, defaults_of_sites(defaults));
    add_sites_of_short_forms();
    for (std::size_t i = 0; i < tables_.size(); ++i) {
      check_names_of_routes(result_.routes[i], tables_[i]);
      check_named_limits(result_.routes[i], tables_[i], result_);
      link_maps(result_.routes[i], tables_[i], result_);
      check_room(result_.routes[i], tables_[i], result_);
    }
    set_cache_versions(root, result_.routes);
    return std::move(result_);
  }

private:
  static std::vector<toml_entry> tables_of(const toml_entry& x, std::string_view name) {
    return x.has(name) ? x.need(name).elements() : std::vector<toml_entry>{};
  }

  void read_groups(const toml_entry& all) {
    auto by_cookie = std::map<std::string, std::string>{};
    for (const auto& x : all.entries()) {
      const auto& group = result_.groups[x.key()] = read_group(x, result_.doubts);
      if (group.sticky_cookie.empty())
        continue;
      // With the same servers, the cookie has the same values.
      const auto& other = by_cookie.emplace(group.sticky_cookie, x.key()).first->second;
      doubt_list{result_.doubts}.expect(
        result_.groups.at(other).servers == group.servers, x, "sticky_cookie",
        fmt::format(
          "the group {} has this cookie too, so each would overwrite the other's; choose "
          "another name",
          other));
    }
  }

  void add_route(
    const toml_entry& x, const front::route& inherited, const doubt_list& doubts) {
    auto& route = result_.routes.emplace_back(read_route(x, inherited, doubts));
    tables_.push_back(x);
    if (!route.group.empty() && !result_.groups.contains(route.group))
      x.reject("there is no group '" + route.group + "'");
    if (route.limits_name.empty())
      route.limits_name = fmt::format(
        "{} {} {}", route.host, static_cast<int>(route.how), route.location);
  }

  void add_site(const toml_entry& x, front::route defaults) {
    auto inherited = read_inherited(
      x, std::move(defaults), {"hosts", "default", "ports", "tls", "routes"});
    inherited.site = result_.sites.size();
    const auto& site = result_.sites.emplace_back(read_site(x));
    inherited.host = site.hosts.empty() ? "" : site.hosts.front();
    inherited.limits_name = "site " + inherited.host;
    // The fields, checks and error pages of the site also apply to paths without a route.
    auto& rest = result_.routes.emplace_back(inherited);
    tables_.push_back(x);
    rest.how = front::route::match::rest;
    rest.location.clear();
    rest.status = 404;
    rest.origin = origin_of_table(x);
    for (const auto& route : tables_of(x, "routes"))
      add_route(route, inherited, doubt_list{});
  }

  /// The tables [[routes]] with the same host are one site.
  void add_sites_of_short_forms() {
    auto by_host = std::map<std::string, std::size_t>{};
    for (auto& route : result_.routes) {
      if (!route.is_short_form)
        continue;
      const auto host = lower_case(route.host);
      const auto [known, is_new] = by_host.emplace(host, result_.sites.size());
      route.site = known->second;
      if (!is_new)
        continue;
      auto& site = result_.sites.emplace_back();
      site.is_default = host.empty();
      // The short form has no such patterns. They are a doubt, and match no request.
      if (!host.empty() && !host.starts_with('~') && !host.ends_with(".*"))
        site.hosts = {host};
    }
  }

  void check_names_of_routes(const front::route& route, const toml_entry& x) const {
    const auto check = [&](const std::string& where) {
      const auto is_there = [&](const front::route& y) {
        return y.how == front::route::match::name && y.location == where.substr(1)
               && y.site == route.site;
      };
      if (where.starts_with('@') && std::ranges::none_of(result_.routes, is_there))
        x.reject(
          fmt::format("this site has no route with name = \"{}\"", where.substr(1)));
    };
    check(route.go_to.source());
    for (const auto& [_, page] : route.error_pages)
      check(page.go_to.source());
  }

  rules result_;
  std::vector<toml_entry> tables_; // By route.
};

constexpr auto hidden_value = std::string_view{R"("***")"};

/// The key of a text in a table, as the file has it. `before` ends where the text begins.
std::string_view key_at_end_of(std::string_view before) {
  before = before.substr(0, before.find_last_not_of(" \t=") + 1);
  const auto quote = before.back();
  if (quote != '"' && quote != '\'')
    return before.substr(before.find_last_of(" \t\n{,.") + 1);
  auto begin = before.rfind(quote, before.size() - 2);
  while (before[begin - 1] == '\\')
    begin = before.rfind(quote, begin - 1);
  return before.substr(begin);
}

/// The keys of a map may be tokens, too.
std::set<const char*> find_map_keys(
  const toml_entry& root, const std::string& text, std::vector<std::string_view>& found) {
  auto result = std::set<const char*>{};
  if (const auto maps = root.find("maps"))
    for (const auto& map : maps->entries())
      for (const auto& x :
           map.has("exact") ? map.need("exact").entries() : std::vector<toml_entry>{})
        if (x.is_text())
          result.insert(
            found.emplace_back(key_at_end_of({text.data(), x.source().data()})).data());
  return result;
}

void find_field_values(
  const toml_entry& x, bool is_secret, std::vector<std::string_view>& found) {
  const auto is_url = x.key() == "new_path" || x.key() == "redirect"
                      || x.key() == "probe_path" || x.key() == "go_to";
  if (
    x.is_text()
    && (is_secret || (is_url && x.source().find_first_of("?*") != std::string_view::npos)))
    found.push_back(x.source());
  else if (x.is_table() || x.is_list())
    for (const auto& each : x.is_table() ? x.entries() : x.elements())
      find_field_values(
        each,
        is_secret || each.key().ends_with("_fields") || each.key() == "when_field"
          || each.key() == "when_path" || each.key() == "rewrite_redirects"
          || each.key() == "when" || each.key() == "unless"
          || (x.key().empty() && each.key() == "maps"),
        found);
}

} // namespace

std::string without_field_values(const std::string& text) {
  auto found = std::vector<std::string_view>{};
  auto keys = std::set<const char*>{};
  const auto find_all = [&](const toml_entry& root) {
    find_field_values(root, false, found);
    keys = find_map_keys(root, text, found);
  };
  if (read_toml(text, {}, find_all))
    return "# hidden\n";
  std::ranges::sort(found, {}, [](std::string_view x) { return x.data(); });
  auto result = std::string{};
  const auto* rest = text.data();
  auto key_count = 0;
  for (const auto x : found) {
    result.append(rest, x.data()).append(hidden_value);
    if (keys.contains(x.data())) // The result must stay TOML, whose keys differ.
      result.insert(result.size() - 1, std::to_string(++key_count));
    rest = x.data() + x.size();
  }
  return result.append(rest, text.data() + text.size());
}

expected<rules> read_front_file(const std::string& path, std::string* content) {
  const auto text = actors::read_regular_file("the file of routes (front.routes)", path);
  if (text && content != nullptr)
    *content = *text;
  return text ? parse_front_rules(*text, path) : text.error();
}

expected<rules>
parse_front_rules(std::string_view text, const std::string& path, bool is_proposed) {
  // About 2 s and 50 MB.
  constexpr auto instructions_max = std::size_t{2'500'000};
  auto budget = pattern_budget{
    is_proposed ? instructions_max : std::numeric_limits<std::size_t>::max()};
  auto result = rules{};
  auto values = std::vector<std::string_view>{};
  const auto read = [&](const toml_entry& root) {
    if (is_proposed && text.find(hidden_value) != std::string_view::npos)
      find_field_values(root, false, values);
    result = rules_reader{}.read(root);
  };
  if (const auto failure = read_toml(text, {.path = path}, read))
    return has_words_of_nginx(text) ? fail(
             code_of(failure),
             sentence_of(failure)
               + "; 'troupe front import FILE' translates the directives of nginx")
                                    : failure;
  if (has_element(values, hidden_value))
    return fail(
      ec::invalid_config,
      R"(the file has "***", as a viewer's copy does; use 'front show' with an operator's key)");
  if (const auto finder = route_finder::make(result); !finder)
    return finder.error();
  result.patterns = budget.patterns;
  return result;
}

std::vector<std::string> warnings_of(
  const front::rules& rules, const std::vector<std::uint16_t>& ports,
  bool looks_at_files) {
  auto result = std::vector<std::string>{};
  auto seen = std::set<std::string>{""};
  for (const auto& route : rules.routes) {
    const auto warn = [&](const std::string& text) {
      result.push_back(fmt::format("{}: warning: {}", route.origin, text));
    };
    // Returns whether the path is there, and was not looked at before.
    const auto look_for = [&](const std::string& path) {
      auto failure = std::error_code{};
      if (!looks_at_files || !seen.insert(path).second)
        return false;
      const auto exists = std::filesystem::exists(path, failure);
      if (!exists)
        warn("this node has no " + path);
      return exists;
    };
    look_for(route.root);
    look_for(route.directory);
    for (const auto& [_, page] : route.error_pages)
      look_for(page.file);
    if (look_for(route.passwords)) {
      const auto text = actors::read_regular_file("the passwords", route.passwords);
      if (const auto problem = text ? problem_of_passwords(*text) : "cannot be read";
          !problem.empty())
        warn(route.passwords + " " + problem);
    }
    if (route.how != front::route::match::rest)
      continue;
    const auto& site = rules.sites[route.site];
    look_for(site.tls.certificate);
    look_for(site.tls.key);
    for (const auto port : site.ports.numbers)
      if (!has_element(ports, port))
        warn(fmt::format("this node does not listen at port {}", port));
    if (std::ranges::count(rules.routes, route.site, &front::route::site) == 1)
      warn("this site has no [[sites.routes]], so it answers only 404");
  }
  return result;
}

} // namespace troupe::router::front
