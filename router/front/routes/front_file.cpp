#include "router/front/routes/front_file.hpp"

#include "actors/base/letter_case.hpp"
#include "actors/os/read_text.hpp"
#include "actors/toml/reader.hpp"
#include "registry/entries.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

namespace troupe::apps {

namespace {

using router::front_group;
using router::front_route;
using router::front_rules;
using router::front_server;

[[noreturn]] void reject_unknown(const toml_entry& x, const toml_entry::names& known) {
  x.reject_key(unknown_key(x.key(), known, ""));
}

/// Reads what `keys` describe. `other` takes the remaining entries, and returns whether it
/// knows them.
template <class Config, class Other>
Config read_table(
  const toml_entry& from, const std::vector<config_key>& keys,
  std::vector<std::string> other_keys, Other other) {
  auto result = config_set{};
  for (const auto& x : from.entries()) {
    const auto name = x.key();
    const auto found = std::ranges::find(keys, name, &config_key::name);
    if (found == keys.end()) {
      if (other(x))
        continue;
      for (const auto& key : keys)
        other_keys.emplace_back(key.name);
      reject_unknown(x, other_keys);
    }
    auto wrong = found->read(result, x.setting(found->kind, name));
    if (!wrong && found->check)
      wrong = found->check(result);
    if (wrong)
      x.reject(sentence_of(wrong));
  }
  return result.of<Config>();
}

front_server read_any_server(const toml_entry& x) {
  const auto nothing = [](const toml_entry&) { return false; };
  return read_table<front_server>(x, front_group::server_keys(), {}, nothing);
}

front_server read_server(const toml_entry& x) {
  auto result = read_any_server(x);
  if (result.address.host.empty())
    x.reject("a server needs an address");
  return result;
}

/// What all servers get that register themselves.
front_server read_registered(const toml_entry& x) {
  auto result = read_any_server(x);
  if (!result.address.host.empty())
    x.reject("registered servers tell their addresses themselves");
  result.may_be_unknown = true;
  return result;
}

front_group read_group(const toml_entry& x) {
  auto servers = std::vector<front_server>{};
  auto registered = std::optional<front_server>{};
  auto result = read_table<front_group>(
    x, front_group::keys(), {"servers", "registered"}, [&](const toml_entry& value) {
      if (value.key() == "servers")
        for (const auto& server : value.elements())
          servers.push_back(read_server(server));
      else if (value.key() == "registered")
        registered = read_registered(value);
      else
        return false;
      return true;
    });
  if (servers.empty() && !registered)
    x.reject("a group needs servers, or registered = {}");
  result.servers = std::move(servers);
  result.registered = std::move(registered);
  return result;
}

std::vector<router::field_rule> read_fields(const toml_entry& x) {
  auto result = std::vector<router::field_rule>{};
  for (const auto& value : x.entries())
    result.push_back({router::lower_case(value.key()), value.text()});
  return result;
}

void check_route(const front_route& route, const toml_entry& x) {
  const auto answers = int{!route.group.empty()} + int{!route.service.empty()}
                       + int{!route.directory.empty()} + int{!route.redirect.empty()};
  if (answers != 1)
    x.reject("a route needs one of group, service, directory and redirect");
  if (route.how != front_route::match::regex && !route.location.starts_with('/'))
    x.reject("a location begins with a slash");
  if (!route.new_prefix.empty() && route.how != front_route::match::prefix)
    x.reject("new_prefix needs a prefix to replace");
  if (!route.new_path.empty() && route.how != front_route::match::regex)
    x.reject("new_path needs a regex");
  if (route.service.empty()) {
    if (!route.method.empty() || !route.attached_fields.empty())
      x.reject("method and attached_fields need a service");
    return;
  }
  if (const auto name = registry::parse_service_name(route.service); !name)
    x.reject(sentence_of(name.error()));
  const auto is_folder
    = route.how == front_route::match::prefix && route.location.ends_with('/');
  if (route.method.empty() && !is_folder)
    x.reject("a service needs a method, or a prefix that ends with a slash");
  if (
    !route.request_fields.empty() || !route.new_prefix.empty() || !route.new_path.empty())
    x.reject("request_fields, new_prefix and new_path need a group, not a service");
  for (const auto& name : route.attached_fields)
    if (router::tells_origin(name))
      x.reject(
        "any client could send " + name + "; services can read client_address instead");
}

front_route read_route(const toml_entry& x) {
  using match = front_route::match;
  auto location = std::pair<match, std::string>{};
  auto locations = 0;
  auto request_fields = std::vector<router::field_rule>{};
  auto response_fields = std::vector<router::field_rule>{};
  auto result = read_table<front_route>(
    x, front_route::keys(),
    {"prefix", "exact", "regex", "request_fields", "response_fields"},
    [&](const toml_entry& value) {
      const auto locate = [&](match how) {
        ++locations;
        location = {how, value.text()};
      };
      if (value.key() == "prefix")
        locate(match::prefix);
      else if (value.key() == "exact")
        locate(match::exact);
      else if (value.key() == "regex")
        locate(match::regex);
      else if (value.key() == "request_fields")
        request_fields = read_fields(value);
      else if (value.key() == "response_fields")
        response_fields = read_fields(value);
      else
        return false;
      return true;
    });
  if (locations != 1)
    x.reject("a route needs one of prefix, exact and regex");
  std::tie(result.how, result.location) = std::move(location);
  result.request_fields = std::move(request_fields);
  result.response_fields = std::move(response_fields);
  for (auto& name : result.attached_fields)
    name = router::lower_case(name);
  check_route(result, x);
  return result;
}

std::map<unsigned, std::string> read_pages(const toml_entry& x) {
  auto result = std::map<unsigned, std::string>{};
  for (const auto& value : x.entries()) {
    auto status = std::uint32_t{0};
    if (read_value(value.key(), status) || status < 400 || status > 599)
      value.reject_key("the name of an error page is a status from 400 to 599");
    result.emplace(status, value.text());
  }
  return result;
}

front_rules read_rules(const toml_entry& root) {
  auto result = front_rules{};
  auto routes = std::vector<toml_entry>{};
  for (const auto& x : root.entries()) {
    if (x.key() == "groups")
      for (const auto& group : x.entries())
        result.groups.emplace(group.key(), read_group(group));
    else if (x.key() == "routes")
      routes = x.elements();
    else if (x.key() == "error_pages")
      result.error_pages = read_pages(x);
    else
      reject_unknown(x, {"groups", "routes", "error_pages"});
  }
  for (const auto& x : routes) {
    const auto& group = result.routes.emplace_back(read_route(x)).group;
    if (!group.empty() && !result.groups.contains(group))
      x.reject("there is no group '" + group + "'");
  }
  return result;
}

} // namespace

expected<front_rules> read_front_file(const std::string& path) {
  const auto text = read_text("the file of routes (front.routes)", path);
  return text ? parse_front_rules(*text, path) : text.error();
}

expected<front_rules> parse_front_rules(std::string_view text, const std::string& path) {
  auto result = front_rules{};
  const auto read = [&](const toml_entry& root) { result = read_rules(root); };
  if (auto trouble = read_toml(text, {.path = path}, read))
    return trouble;
  return result;
}

} // namespace troupe::apps
