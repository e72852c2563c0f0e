/// Limits the descriptors of the connections that arrive at the link port.
///
/// A new connection is always taken, because it may be that of a node or of an operator's
/// shell. To make room, an older one is closed: one that has not finished its handshake, or
/// else that of the oldest client. Connections of nodes are never closed.
///
/// Runs on the loop of the transport.
#pragma once

#include "actors/net/port_budget.hpp"
#include "cluster/tcp/asio_stream.hpp"

#include <cstddef>
#include <memory>
#include <vector>

namespace troupe::cluster {

class link_admission {
public:
  /// `account` may be null: there is no limit then.
  explicit link_admission(actors::port_account* account) : account_{account} {}

  /// Takes in a new connection, and closes others if descriptors are used up.
  /// Cost: O(1) while there is room, otherwise O(connections).
  void admit(const std::shared_ptr<tcp_stream>& stream);

private:
  void forget_closed();
  [[nodiscard]] std::shared_ptr<tcp_stream> least_needed();

  actors::port_account* account_;
  std::vector<std::weak_ptr<tcp_stream>> accepted_; // The oldest first.
  std::size_t forget_at_ = 0;                       // A size of `accepted_`.
};

} // namespace troupe::cluster
