/// Connects simulated nodes: implements `actors::transport` on a simulated TCP `network`.
///
/// A simulation has one `fabric`, and one `transport` per node. A transport is bound to
/// the node's host name (`n1`) and can listen only there. Not thread-safe, because a
/// simulation runs on one thread.
///
/// After a crash of its host, a transport is unusable: `listen` fails with ec::stopping,
/// and all other calls have no effect. To restart the host, create a new transport with
/// the same name. Connections and listeners that outlive the fabric have no effect.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/remote/transport.hpp"
#include "actors/sim/fault.hpp"
#include "actors/sim/network.hpp"

#include <cstdint>
#include <memory>
#include <string>

#include <caf/fwd.hpp>

namespace troupe::sim {

class fabric_state;

/// The network that all transports share. It runs in the virtual time of the actor system.
class fabric : public noncopyable {
public:
  /// @pre `system` has stepped scheduling (the simulation drives it) and outlives the fabric.
  fabric(caf::actor_system& system, network_config config, std::uint64_t seed);
  ~fabric();

  /// Applies a network fault, such as a partition or the crash of a host.
  void strike(const fault& what);

  [[nodiscard]] const fault_counters& counters() const; ///< How often faults had effect.

  void set_trace(network::trace_hook hook); ///< `hook` sees each segment and fault.

private:
  friend class transport;
  std::shared_ptr<fabric_state> state_;
};

class transport final : public actors::transport {
public:
  /// Starts host `name`, or restarts it after a crash.
  /// @pre the host has no other transport, or has crashed.
  transport(fabric& network, std::string name);

  /// Closes all connections and listeners. No events follow.
  ~transport() override;

  [[nodiscard]] expected<std::unique_ptr<actors::listener>>
  listen(const actors::address& where, actors::listener_owner owner) override;

  void dial(
    const actors::address& where, actors::dial_id id, duration deadline,
    actors::dial_owner owner) override;

private:
  [[nodiscard]] std::shared_ptr<fabric_state> living() const;

  std::weak_ptr<fabric_state> state_;
  std::string name_;
  std::uint64_t incarnation_ = 0;
};

} // namespace troupe::sim
