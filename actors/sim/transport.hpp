/// The transport of simulated nodes. It runs a `network` in the virtual time of the actor
/// system.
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

class fabric : public noncopyable {
public:
  /// @pre `system` has stepped scheduling and outlives the fabric.
  fabric(caf::actor_system& system, network_config config, std::uint64_t seed);
  ~fabric();

  /// Applies a fault.
  void strike(const fault& what);

  [[nodiscard]] const fault_counters& counters() const;

  void set_trace(network::trace_hook hook);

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
