/// Plans service discovery between Apache Dubbo and troupe. To *adopt* a Dubbo provider (server) is
/// to route troupe's calls to it. To *announce* a troupe service is to register it in Dubbo's
/// ZooKeeper tree. To avoid loops, announcements are not adopted, nor adopted providers announced.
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

/// Whether the provider is enabled, speaks Triple or gRPC, and matches the setting `dubbo.adopt`.
[[nodiscard]] bool is_wanted(const registration& x, const dubbo_config& config);

/// Returns the interfaces that may go by both a Java and a Protobuf name. If the cluster requires
/// access keys (`has_keys`), only those that `patterns` name without a wildcard; otherwise all.
[[nodiscard]] router::grpc::trusted_names
trusted_in(const std::vector<std::string>& patterns, bool has_keys);

/// Chooses the Dubbo providers that troupe routes calls to. `registrations::instances` are never
/// adopted, because writing their mapping needs no permission to provide a service.
[[nodiscard]] adoption_plan
plan_adoption(const registrations& all, const dubbo_config& config);

struct announcement_plan {
  std::set<registry::service_name> services;    ///< Also by their Java names.
  router::grpc::service_aliases::table aliases; ///< Protobuf names by Java name.
  std::string problem; ///< Why a Java name is left out, or empty.
};

/// Chooses the services to register with Dubbo. `aliases` are those of the previous plan. They
/// outlast their providers, so that a late call learns that its service is unavailable.
[[nodiscard]] announcement_plan plan_announcements(
  const std::vector<registry::provider_entry>& providers, const dubbo_config& config,
  bool has_keys, router::grpc::service_aliases::table aliases = {});

/// Returns the znodes (data by path) by which `node` announces `services` at the address `port`.
[[nodiscard]] std::map<std::string, std::string> announcements(
  const std::set<registry::service_name>& services, const dubbo_config& config,
  const std::string& node, const actors::address& port);

} // namespace troupe::dubbo
