/// A transport without sockets: connections between nodes in one process, for tests.
///
/// Nodes that share an instance can reach each other. Any host name is valid. A listener
/// on port 0 gets the next free port. Dials, writes and closes take effect immediately,
/// so no deadline can pass. Use `sim::transport` for tests that need latency or faults.
///
/// Thread-safe. Connections and listeners that outlive the transport have no effect.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/error.hpp"
#include "actors/base/time.hpp"
#include "actors/remote/transport.hpp"

#include <cstddef>
#include <memory>

namespace troupe::test {

class inprocess_hub;

class inprocess_transport final : public actors::transport {
public:
  /// Unread bytes that wait at a receiver. Further bytes wait at the sender.
  static constexpr std::size_t window_bytes = 256U << 10;

  inprocess_transport();

  /// Closes all connections and listeners. No events follow.
  ~inprocess_transport() override;

  [[nodiscard]] expected<std::unique_ptr<actors::listener>>
  listen(const actors::address& where, actors::listener_owner owner) override;

  void dial(
    const actors::address& where, actors::dial_id id, duration deadline,
    actors::dial_owner owner) override;

private:
  std::shared_ptr<inprocess_hub> hub_;
};

} // namespace troupe::test
