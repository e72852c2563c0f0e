/// Accepts the TCP or TLS connections of ZooKeeper clients, and feeds them to the protocol server.
#pragma once

#include "actors/parts/part.hpp"
#include "router/zookeeper/port/hub.hpp"

#include <memory>

namespace troupe::zookeeper {

/// Listens at the setting `zookeeper.listen`, on the node's event loop. Returns the open port.
/// @pre `cores` (the node's ZooKeeper state machines) has a server, and outlives the port.
[[nodiscard]] expected<std::unique_ptr<parts::port>>
open_sockets(const parts::environment& in, hub& cores);

} // namespace troupe::zookeeper
