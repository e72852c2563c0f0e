#include "router/dubbo/registry/bridge.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/glob.hpp"
#include "actors/base/text.hpp"
#include "router/calls/java_name_wire.hpp"
#include "router/dubbo/import/sanitize.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

namespace troupe::dubbo {

namespace {

constexpr auto adopted_max = std::size_t{1'000};
constexpr auto former_aliases_max = std::size_t{1'000};
constexpr auto tags_max = std::size_t{40};
constexpr auto origin_tag = "troupe.registry";

bool is_among(const std::vector<std::string>& patterns, const std::string& text) {
  return std::ranges::any_of(
    patterns, [&text](const auto& x) { return glob_matches(x, text); });
}

bool names(const std::vector<std::string>& patterns, const registry::service_name& x) {
  return is_among(patterns, to_string(x)) || is_among(patterns, x.interface_name);
}

/// What Dubbo's conditions can ask about a provider.
std::vector<std::string> tags_of(const url& x) {
  auto all = std::map<std::string, std::string>{
    {origin_tag, "dubbo"},
    {"address", x.address},
    {"port", x.address.substr(x.address.rfind(':') + 1)},
    {"protocol", x.protocol}};
  for (const auto& each : x.parameters)
    if (becomes_tag(each.first))
      all.insert(each);
  auto result = std::vector<std::string>{};
  for (const auto& [name, value] : all)
    if (auto tag = fmt::format("{}={}", name, value);
        !router::grpc::check_spec({x.address, {tag}}))
      result.push_back(std::move(tag));
  return result;
}

/// By address, group and version.
using planned_servers = std::map<std::array<std::string, 3>, router::grpc::server_spec>;

/// Returns why it cannot, or an empty text.
std::string
add_server(const registration& x, const dubbo_config& config, planned_servers& to) {
  auto spec = router::grpc::server_spec{x.where.address,  tags_of(x.where),  x.weight(),
                                        x.service.group,  x.service.version, {},
                                        config.idempotent};
  if (spec.tags.size() > tags_max)
    return fmt::format(
      "its URL has more than {} parameters that would be tags", tags_max);
  const auto key = std::array{spec.address, spec.group, spec.version};
  if (const auto* found = find_or_null(to, key)) {
    spec = *found;
  } else if (to.size() == adopted_max) {
    return fmt::format(
      "{} servers are adopted; name fewer services in dubbo.adopt", adopted_max);
  }
  if (std::ranges::count(spec.services, x.service.interface_name) == 0)
    spec.services.push_back(x.service.interface_name);
  if (const auto why = router::grpc::check_spec(spec))
    return sentence_of(why);
  to[key] = std::move(spec);
  return {};
}

/// The service itself if it has no other valid name in Java.
registry::service_name java_name_of(const registry::provider_entry& x) {
  auto result = x.service;
  if (const auto* tag = find_or_null(x.tags, router::java_name_tag);
      tag != nullptr
      && tag->ends_with('.' + router::grpc::without_package(result.interface_name))
      && !router::grpc::check_spec({.address = "localhost:1", .services = {*tag}}))
    result.interface_name = *tag;
  return result;
}

} // namespace

bool is_wanted(const registration& x, const dubbo_config& config) {
  return (x.where.protocol == "tri" || x.where.protocol == "grpc") && x.is_enabled()
         && names(config.adopt, x.service);
}

router::grpc::trusted_names
trusted_in(const std::vector<std::string>& patterns, bool has_keys) {
  if (!has_keys)
    return {};
  auto result = std::set<std::string>{};
  for (const auto& x : patterns)
    if (const auto name = registry::parse_service_name(x); name && !has_substring(x, "*"))
      result.insert(name->interface_name);
  return {std::move(result)};
}

adoption_plan plan_adoption(const registrations& all, const dubbo_config& config) {
  auto result = adoption_plan{};
  auto servers = planned_servers{};
  for (const auto& x : all.providers)
    if (is_wanted(x, config) && !all.node_addresses.contains(x.where.address))
      if (const auto why = add_server(x, config, servers); !why.empty())
        result.problem = fmt::format(
          "Dubbo's provider of {:.200} at {:.200} is not adopted: {}",
          to_string(x.service), x.where.address, why);
  if (all.has_more)
    result.problem
      = "Dubbo has registered more providers than a node reads, so some may not be adopted; use 'provider add' for them";
  for (auto& [key, x] : servers)
    result.servers.push_back(std::move(x));
  return result;
}

announcement_plan plan_announcements(
  const std::vector<registry::provider_entry>& providers, const dubbo_config& config,
  bool has_keys, router::grpc::service_aliases::table aliases) {
  auto result = announcement_plan{};
  if (aliases.size() <= former_aliases_max)
    result.aliases = std::move(aliases);
  const auto trusted = trusted_in(config.announce, has_keys);
  auto meanings = std::map<std::string, std::set<std::string>>{}; // Interfaces by name.
  auto in_java = std::set<registry::service_name>{};
  for (const auto& x : providers) {
    const auto& own = x.service.interface_name;
    const auto java = java_name_of(x);
    meanings[own].insert(own);
    result.aliases.erase(own);
    if (
      x.tags.contains(origin_tag) || x.draining
      || !(names(config.announce, x.service) || names(config.announce, java)))
      continue;
    const auto is_trusted
      = x.server_name.empty() || (trusted.has(own) && trusted.has(java.interface_name));
    if (is_trusted || names(config.announce, x.service))
      result.services.insert(x.service);
    if (java != x.service && is_trusted) {
      meanings[java.interface_name].insert(own);
      in_java.insert(java);
    } else if (java != x.service) {
      result.problem = fmt::format(
        "{0} is not announced to Dubbo: with keys, dubbo.announce must name both {1} and {0}, without *",
        java.interface_name, own);
    }
  }
  for (const auto& x : in_java)
    if (const auto& all = meanings[x.interface_name]; all.size() == 1) {
      result.services.insert(x);
      result.aliases[x.interface_name] = *all.begin();
    } else {
      result.problem = fmt::format(
        "the Java name {} is not announced to Dubbo, because it means {} and {}; change a java_package",
        x.interface_name, *all.begin(), *all.rbegin());
    }
  return result;
}

std::map<std::string, std::string> announcements(
  const std::set<registry::service_name>& services, const dubbo_config& config,
  const std::string& node, const actors::address& port) {
  auto result = std::map<std::string, std::string>{};
  for (const auto& x : services) {
    // It has no methods and no time, because consumers take a changed URL for a new provider.
    auto own = url{
      "tri",
      to_string(port),
      x.interface_name,
      {{"application", "troupe"},
       {"dubbo", "2.0.2"},
       {"group", x.group},
       {"interface", x.interface_name},
       {"side", "provider"},
       {node_parameter, node},
       {"version", x.version}}};
    std::erase_if(own.parameters, [](const auto& y) { return y.second.empty(); });
    result[fmt::format(
      "/{}/{}/providers/{}", config.root, x.interface_name, znode_of(own))]
      = port.host;
  }
  return result;
}

} // namespace troupe::dubbo
