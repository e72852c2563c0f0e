#include "router/grpc/providers/wanted_servers.hpp"

#include "actors/base/address.hpp"
#include "actors/base/containers.hpp"
#include "router/balance/target_set.hpp"
#include "router/grpc/client/channel_io.hpp"
#include "router/grpc/providers/spec_wire.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::grpc {

namespace {

constexpr auto adopter_count = 2;

wanted_server server_of_dubbo(const server_spec& x, const trusted_names& trusted) {
  auto result = wanted_server{.spec = x, .reach = x.services, .is_of_dubbo = true};
  if (!trusted.only)
    return result;
  result.permitted = x.services;
  for (const auto& service : x.services)
    if (trusted.has(service))
      for (const auto& name : *trusted.only)
        if (without_package(name) == without_package(service))
          result.permitted.push_back(name);
  return result;
}

} // namespace

using namespace std::chrono_literals;

const std::vector<config_key>& provider_config::keys() {
  using c = provider_config;
  constexpr auto key = config_section<c>{"provider"};
  static const auto result = std::vector{
    key(
      "servers", &c::servers,
      "The gRPC servers beside this node, as one JSON object in each line. In a file, write "
      "a table [[providers]] for each of them instead."),
    key(
      "networks", &c::networks,
      "The addresses and networks in which this node connects to gRPC servers. Fewer leave "
      "less to somebody who may register a provider."),
    key(
      "leases_max", &c::leases_max, {0, 4'000},
      "Largest number of servers that hold a lease at this node."),
    key(
      "lease", &c::lease, {2s, 1h},
      "How long a server stays without renewing its lease. A server that has ended gets no "
      "calls in any case."),
    key(
      "check_interval", &c::check_interval, {250ms, 1h},
      "Time between two checks of a server's health. Shorter notices a change sooner and "
      "costs the server more calls."),
    key(
      "check_deadline", &c::check_deadline, {250ms, 1h},
      "A server that is silent for this time gets no new calls, and after twice this time its "
      "calls fail. Longer tolerates longer pauses."),
    key(
      "finish_calls", &c::finish_calls, {100ms, 1h},
      "How long the calls in progress may take when a server is removed or unhealthy."),
    key(
      "reply_max", &c::reply_max, {kib(64), mib(64)},
      "Largest reply of a server. Larger lets a call use more memory.")};
  return result;
}

error provider_config::validate() const {
  if (const auto why = check_networks(networks))
    return invalid_setting("provider.networks", "is wrong: " + sentence_of(why));
  if (const auto all = parse_server_list(servers); !all)
    return invalid_setting("provider.servers", "is wrong: " + sentence_of(all.error()));
  return check_ranges(keys(), *this);
}

wanted_servers::wanted_servers(
  std::string node, provider_config config, const std::vector<server_spec>& of_file)
    : node_{std::move(node)}, config_{std::move(config)}, own_max_{
                                                            of_file.size()
                                                            + config_.leases_max} {
  for (const auto& x : of_file)
    own_[name_of(x)] = {{x}};
}

// Each machine has these addresses, so they cannot name a server for the whole cluster.
std::string wanted_servers::name_of(const server_spec& x) const {
  const auto where = *actors::parse_address(x.address);
  if (where.host == "127.0.0.1" || where.host == "localhost" || where.host == "::1")
    return fmt::format("{}:{}", node_, where.port);
  return where.host.starts_with("127.") ? fmt::format("{}:{}", node_, x.address)
                                        : x.address;
}

expected<std::string> wanted_servers::lease(const lease_request& x, time_point now) {
  auto what = wanted_server{x.server};
  if (!x.who.name
         .empty()) // No role includes this right, because it lets one take over any call.
    what.permitted = x.who.rights ? x.who.rights->patterns(actors::right::provide)
                                  : std::vector<std::string>{};
  if (what.permitted.empty())
    return fail(
      ec::unauthorized,
      fmt::format(
        "{0} may not provide services; an operator permits it with 'rights set {0} provide=SERVICE'",
        x.who.name));
  if (x.who.rights) {
    what.reach = x.who.rights->patterns(actors::right::call);
    what.reach.insert(what.reach.end(), what.permitted.begin(), what.permitted.end());
  }
  if (auto why = check_spec(x.server))
    return why;
  if (!x.server.descriptors_file.empty())
    return fail(
      ec::invalid_argument,
      "a lease cannot name a file; send its content as 'descriptors'");
  if (
    auto why
    = check_server_host(actors::parse_address(x.server.address)->host, config_.networks))
    return why;
  auto name = name_of(x.server);
  const auto* found = find_or_null(own_, name);
  if (
    found != nullptr
    && (found->until == time_point::max() || found->holder != x.who.name))
    return fail(
      ec::already_exists,
      fmt::format("{} is in the node's file, or another key holds its lease", name));
  if (x.leaving) {
    has_changed_ = own_.erase(name) > 0 || has_changed_;
    return name;
  }
  if (found == nullptr && own_.size() >= own_max_)
    return fail(ec::busy, "this node has provider.leases_max servers; use another one");
  has_changed_ = has_changed_ || found == nullptr || found->what != what;
  own_[name] = {std::move(what), x.who.name, now + config_.lease};
  return name;
}

void wanted_servers::tick(time_point now) {
  if (std::erase_if(own_, [now](const auto& x) { return x.second.until <= now; }) > 0)
    has_changed_ = true;
}

void wanted_servers::share(
  const std::string& source, const std::vector<server_spec>& servers,
  const trusted_names& trusted) {
  shared_.erase(source);
  for (const auto& x : servers)
    if (!check_spec(x))
      shared_[source].push_back(
        source == catalog_source ? wanted_server{x} : server_of_dubbo(x, trusted));
  has_changed_ = true;
}

void wanted_servers::adopters_are(std::set<std::string> nodes) {
  has_changed_ = has_changed_ || nodes != adopters_;
  adopters_ = std::move(nodes);
}

std::map<std::string, const wanted_server*> wanted_servers::all() {
  has_changed_ = false;
  auto result = std::map<std::string, const wanted_server*>{};
  for (const auto& [source, servers] : shared_)
    for (const auto& x : servers) {
      // Callers rank the adopters of a server in the same way.
      const auto rank
        = [&x](const std::string& node) { return hash_of(node + '/' + x.spec.address); };
      const auto is_before
        = [&](const std::string& node) { return rank(node) < rank(node_); };
      if (
        !adopters_.contains(node_)
        || std::ranges::count_if(adopters_, is_before) >= adopter_count)
        continue;
      const auto [first, is_new] = result.emplace(x.spec.address, &x);
      if (!is_new && first->second->is_of_dubbo)
        result.emplace(
          fmt::format(
            "{} (group '{}', version '{}')", x.spec.address, x.spec.group,
            x.spec.version),
          &x);
    }
  for (const auto& [name, x] : own_)
    result.emplace(name, &x.what);
  return result;
}

} // namespace troupe::router::grpc
