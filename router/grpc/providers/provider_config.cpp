#include "router/grpc/providers/provider_config.hpp"

#include "router/grpc/client/channel_io.hpp"
#include "router/grpc/providers/spec_wire.hpp"

namespace troupe::router::grpc {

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

} // namespace troupe::router::grpc
