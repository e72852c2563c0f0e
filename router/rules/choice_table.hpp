/// The routing table of one service: its providers (serving nodes), rules and call settings.
/// Callers choose a provider from this snapshot. Immutable and thread-safe: whoever watches the
/// providers and rules publishes a new table for each change.
#pragma once

#include "actors/base/containers.hpp"
#include "registry/entries.hpp"
#include "router/balance/balancer.hpp"
#include "router/balance/retry_budget.hpp"
#include "router/rules/call_settings.hpp"
#include "router/rules/call_statistics.hpp"
#include "router/rules/rule.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

struct route_provider {
  std::string name;                    ///< Unique, and the same after a restart: "n1".
  call_side who;                       ///< The node, host and tags that rules match.
  std::uint32_t weight = 100;          ///< 0: no calls.
  std::string_view state{};            ///< Why it gets no calls, for people: "drain".
  bool last_resort = false;            ///< Used only when no other provider can be.
  std::shared_ptr<target_load> load{}; ///< Live load and health, for balancers.
  bool trims_replies = false;  ///< It drops stored replies once callers confirm them.
  bool takes_metadata = false; ///< It passes gRPC metadata on to a server.
  bool is_server = false;      ///< It stands in for a server outside of the cluster.
  /// Its methods and the fields that it knows. Null: it has all.
  std::shared_ptr<const registry::provider_entry> entry{};
};

/// Bounds of a rule's script, for each call.
struct script_limits {
  /// Instructions of Lua, for all providers together. Larger allows longer scripts, smaller
  /// bounds the delay of calls.
  std::uint32_t steps_max = 100'000;

  /// Memory of a script, for each caller and method.
  std::size_t bytes_max = std::size_t{256} * 1'024;
};

using statistics_by_method
  = std::map<std::string, std::shared_ptr<call_statistics>, std::less<>>;

struct method_traits {
  bool idempotent = false;              ///< At all providers that have the method.
  bool streams = false;                 ///< It returns a stream of replies.
  bool uploads = false;                 ///< It takes a stream of requests.
  registry::delivery_option delivery{}; ///< The greatest values of all providers.
};

/// What the providers have published about a service in the service registry.
struct service_traits {
  /// A hash of all descriptions. 0: there is no provider, or one does not tell its traits.
  std::uint64_t description_hash = 0;
  std::map<std::string, method_traits, std::less<>> methods{};
  bool passes_through = false; ///< A provider passes the calls on to a gRPC server.
  /// Once this version has gone, the providers of the other groups and versions of its interface.
  std::vector<registry::provider_entry> other_versions{};
};

/// What a table is made of.
struct route_info {
  std::string service{}; ///< group/interface:version
  std::vector<route_provider> providers{};
  std::vector<routing_rule> rules{}; ///< Rules for other services are left out.
  /// The number of the request field with the key of an entity (virtual actor). 0: no entities.
  std::uint32_t entity_field = 0;
  balance_config balancing{};
  script_limits scripts{};

  service_settings settings{};
  /// The fields of requests that rules and balancers can use.
  std::vector<registry::routable_field> routable{};
  statistics_by_method statistics{};       ///< Counts the calls that this node makes.
  std::shared_ptr<retry_budget> retries{}; ///< Shared by all tables of this service.
  bool lacks_rules = false;                ///< The node has never read the rules.
  service_traits traits{};
};

class choice_table {
public:
  /// @pre All names of balancers are known, and all pointers are set.
  explicit choice_table(route_info info);

  [[nodiscard]] const std::string& service() const { return info_.service; }
  [[nodiscard]] const std::vector<route_provider>& providers() const {
    return info_.providers;
  }
  [[nodiscard]] std::uint32_t entity_field() const { return info_.entity_field; }
  /// Whether all providers have `route_provider::trims_replies`.
  [[nodiscard]] bool trims_replies() const { return trims_replies_; }

  /// Whether the providers have different methods or descriptions, as during a deploy.
  [[nodiscard]] bool providers_differ() const { return providers_differ_; }
  /// The distinct descriptions of the providers that take calls, or else of all, the oldest first.
  /// Empty if one of them does not tell its hash.
  [[nodiscard]] const std::vector<std::uint64_t>& description_hashes() const {
    return description_hashes_;
  }
  /// The largest number of providers with one weight. The weight 0 counts as each other one.
  [[nodiscard]] std::size_t equal_providers_max() const { return equal_providers_max_; }

  [[nodiscard]] const std::vector<registry::routable_field>& routable() const {
    return info_.routable;
  }

  [[nodiscard]] const service_traits& traits() const { return info_.traits; }

  /// Returns the call counters of a method; null for an unknown method.
  [[nodiscard]] const std::shared_ptr<call_statistics>&
  statistics_of(std::string_view method) const {
    static const auto none = std::shared_ptr<call_statistics>{};
    const auto* found = find_or_null(info_.statistics, method);
    return found == nullptr ? none : *found;
  }

  /// Whether the node has never read the rules. Then the table has no providers, and the
  /// providers of the node execute no calls.
  [[nodiscard]] bool lacks_rules() const { return info_.lacks_rules; }

  /// Returns the routing rules in the order in which they are applied.
  [[nodiscard]] const std::vector<routing_rule>& rules() const { return info_.rules; }
  /// Returns the rules that say who may call. They are not among `rules`.
  [[nodiscard]] const std::vector<routing_rule>& access_rules() const { return access_; }
  [[nodiscard]] const script_limits& scripts() const { return info_.scripts; }
  [[nodiscard]] retry_budget& retries() const { return *info_.retries; }
  [[nodiscard]] const call_settings& settings_of(std::string_view method) const {
    return info_.settings.of(method);
  }

  /// Returns the balancers' list of each provider i for which `kept[i]` is true. Callers share it.
  [[nodiscard]] std::shared_ptr<const target_list>
  targets(const std::vector<bool>& kept) const;

private:
  route_info info_;
  std::vector<routing_rule> access_;
  bool trims_replies_ = false;
  bool providers_differ_ = false;
  std::vector<std::uint64_t> description_hashes_;
  std::size_t equal_providers_max_ = 0;
  mutable std::mutex mutex_; // Guards `lists_`.
  mutable std::map<std::vector<bool>, std::shared_ptr<const target_list>> lists_;
};

} // namespace troupe::router
