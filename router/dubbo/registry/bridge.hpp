/// Decides which of Dubbo's providers troupe adopts, and which services it announces to Dubbo.
///
/// Nothing crosses twice: no node adopts an announcement, and an adopted provider is no reason
/// to announce its service.
#pragma once

#include "router/dubbo/registry/config.hpp"
#include "router/dubbo/registry/registrations.hpp"
#include "router/grpc/port/service_aliases.hpp"
#include "router/grpc/providers/wanted_servers.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace troupe::dubbo {

struct adoption_plan {
  std::vector<router::grpc::server_spec> servers;
  std::string problem; ///< Why a provider that the settings name is left out, or empty.
};

/// Whether `dubbo.adopt` asks for the provider.
[[nodiscard]] bool is_wanted(const registration& x, const dubbo_config& config);

/// Returns the interfaces that `patterns` (`dubbo.adopt` or `dubbo.announce`) name without a
/// wildcard, or the default value unless `has_keys`.
[[nodiscard]] router::grpc::trusted_names
trusted_in(const std::vector<std::string>& patterns, bool has_keys);

/// Chooses the Dubbo providers that troupe routes calls to. `registrations::instances` are never
/// adopted, because writing their mapping needs no permission to provide a service.
[[nodiscard]] adoption_plan
plan_adoption(const registrations& all, const dubbo_config& config);

struct announcement_plan {
  std::set<registry::service_name> services; ///< Also by their Java names.
  router::grpc::service_aliases::table aliases;
  std::string problem; ///< Why a Java name is left out, or empty.
};

/// Chooses the services to register with Dubbo. `aliases` are those of the previous plan. They
/// outlast their providers, so that a late call learns that its service is unavailable.
[[nodiscard]] announcement_plan plan_announcements(
  const std::vector<registry::provider_entry>& providers, const dubbo_config& config,
  bool has_keys, router::grpc::service_aliases::table aliases = {});

/// The znodes that a node holds, as data by path.
[[nodiscard]] std::map<std::string, std::string> announcements(
  const std::set<registry::service_name>& services, const dubbo_config& config,
  const std::string& node, const actors::address& port);

} // namespace troupe::dubbo
