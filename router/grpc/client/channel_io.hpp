/// Opens gRPC client channels over TCP. Use and destroy them on the thread of their loop.
#pragma once

#include "actors/base/address.hpp"
#include "actors/engine/node_clock.hpp"
#include "router/grpc/client/call.hpp"

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

namespace troupe::actors {
class event_loops;
} // namespace troupe::actors

namespace troupe::router::grpc {

struct channel_options {
  std::vector<std::string> networks; ///< The IP networks that channels may connect to.
  std::size_t message_bytes_max = 0; ///< The largest message from a server.
  duration silence_max{};            ///< The timeout of connecting, and of a ping.
};

/// Fails with ec::invalid_config if a network is wrong.
[[nodiscard]] error check_networks(const std::vector<std::string>& networks);

/// Fails with ec::unauthorized for an IP address outside `networks`. Names are checked on connect.
[[nodiscard]] error
check_server_host(const std::string& host, const std::vector<std::string>& networks);

using channel_maker = std::function<std::shared_ptr<channel>(const actors::address&)>;

/// Returns a factory of channels on the node's event loop. @pre `loops` and `clock` outlive them.
[[nodiscard]] channel_maker tcp_channels(
  actors::event_loops& loops, const actors::node_clock& clock, channel_options options);

} // namespace troupe::router::grpc
