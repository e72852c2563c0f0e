#include "apps/setup/config_plan.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/text.hpp"
#include "apps/node/load_config.hpp"
#include "apps/node/node_config.hpp"
#include "cluster/keys/client_keys.hpp"
#include "cluster/link/link_config.hpp"
#include "router/redis/port/port_config.hpp"

#include <cstdint>
#include <filesystem>
#include <limits>
#include <optional>
#include <system_error>
#include <utility>

namespace troupe::apps {

namespace {

bool means_all_interfaces(const std::string& host) {
  return host == "0.0.0.0" || host == "::" || host == "*";
}

std::optional<actors::address>
address_in(const config_settings& x, const std::string& key) {
  const auto* found = x.find(key);
  if (found == nullptr)
    return std::nullopt;
  const auto result = actors::parse_address(found->value);
  return result ? std::optional{*result} : std::nullopt; // `config_of` names the mistake.
}

void plan_port(
  config_settings& to, const config_settings& given, const std::string& section,
  const node_host& place) {
  const auto& host = place.name;
  const auto listen_key = section + ".listen";
  auto listen = *actors::parse_address(find_key(listen_key)->print(config_set{}));
  listen.host = cluster::is_loopback(host) ? host : place.wildcard;
  if (listen.host == "localhost") // The ports for clients take no names.
    listen.host = "127.0.0.1";
  listen = address_in(given, listen_key).value_or(listen);
  put_setting(to, listen_key, to_string(listen));
  // Others must reach the link port, also if a router passes `host` on to it. The other ports follow
  // it, unless it is named apart from `host`, or is of another IP version.
  const auto link = address_in(given, "link.advertise");
  const auto follows = (!link || link->host == host)
                       && (listen.host != "0.0.0.0" || !has_substring(host, ":"));
  if (
    section == "link" ? listen.host != host
                      : means_all_interfaces(listen.host) && !follows)
    put_setting(
      to, section + ".advertise", to_string(actors::address{host, listen.port}));
}

void plan_standalone_port(config_settings& to) {
  const auto port_of = [&to](const char* key) -> std::uint32_t {
    return address_in(to, key).value_or(actors::address{}).port;
  };
  const auto port = port_of("resp.listen") + router::redis::standalone_port_offset;
  if (
    port <= std::numeric_limits<std::uint16_t>::max() && port != port_of("link.listen")
    && port != port_of("http.listen"))
    put_setting(to, "resp.standalone_port", std::to_string(port));
}

} // namespace

void put_setting(
  config_settings& to, std::string_view key, std::string value, std::string origin) {
  const auto* found = find_key(key);
  TROUPE_ASSERT(found != nullptr);
  to.put(*found, std::move(value), std::move(origin));
}

std::string name_for_host(std::string_view host_name) {
  const auto name = host_name.substr(0, host_name.find('.'));
  return check_name("node.name", name) ? "node" : std::string{name};
}

error check_given(const config_settings& given) {
  for (const auto* key :
       {"cluster.founders", "cluster.join", "cluster.key_file", "join.seeds_dir"})
    if (const auto* found = given.find(key))
      return fail(
        ec::invalid_config,
        found->origin + " sets " + key
          + ", so this node is set up by hand; start it with 'node', or remove the setting");
  return {};
}

std::string host_in(const config_settings& given) {
  for (const auto* key : {"link.advertise", "link.listen"})
    if (const auto x = address_in(given, key); x && !means_all_interfaces(x->host))
      return x->host;
  return {};
}

config_settings plan_settings(
  const config_settings& given, const node_places& places, const node_host& host,
  std::string_view host_name) {
  auto result = config_settings{};
  put_setting(result, "node.name", name_for_host(host_name));
  put_setting(result, "node.data_dir", places.data_dir);
  put_setting(result, "cluster.key_file", places.cluster_key());
  put_setting(result, "join.seeds_dir", places.cluster_dir());
  put_setting(result, "tls.automatic", "true");
  for (const auto* section : {"link", "resp", "http"})
    plan_port(result, given, section, host);
  plan_standalone_port(result);
  result.override_with(given);
  // The node has another working directory than this command.
  for (const auto* key : {"node.data_dir", "log.file"})
    if (const auto* found = result.find(key); found != nullptr && !found->value.empty()) {
      auto failure = std::error_code{};
      if (const auto whole = std::filesystem::absolute(found->value, failure); !failure)
        put_setting(result, key, whole.string());
    }
  return result;
}

expected<config_set> config_of(const config_settings& x) {
  return load_config({{}, {}, x, host_name()});
}

actors::address local_link_of(const config_set& x) {
  auto result = x.of<cluster::link_config>().listen;
  if (means_all_interfaces(result.host))
    result.host = result.host == "::" ? "::1" : "127.0.0.1";
  return result;
}

std::string
with_host(std::string text, const config_settings& given, const node_host& host) {
  for (const auto& [key, x] : given.all()) {
    const auto old = address_in(given, key);
    if (!(key.ends_with(".listen") || key.ends_with(".advertise")) || !old)
      continue;
    const auto is_planned
      = key == "link.listen" || key == "resp.listen" || key == "http.listen";
    auto next = *old;
    if (old->host == host_in(given))
      next.host = host.name;
    else if (is_planned && old->host == "0.0.0.0")
      next.host = host.wildcard;
    else
      continue;
    for (const auto quote : {'"', '\''}) {
      const auto from = quote + x.value + quote;
      const auto to = quote + to_string(next) + quote;
      text = replace_all(text, from, to);
    }
  }
  return text;
}

} // namespace troupe::apps
