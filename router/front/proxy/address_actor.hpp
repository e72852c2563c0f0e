/// Failover of the load balancer's floating IP address: assigns the address to this node while the
/// node holds a cluster-wide lease (router/front/routes/address_lease.hpp). Runs the program `ip`,
/// and `arping` after a move so that the neighbours learn of it. Waits for these programs, so the
/// actor needs a thread of its own. Kills a program that runs for as long as the lease.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "registry/registry_actor.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/front/routes/address_lease.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router::front {

/// Sent when the node leaves: the actor gives up the address, and then calls `done`.
struct release_address {
  std::function<void()> done;

  /// Ends the clients' connections first, if this node has the address. The actor keeps renewing
  /// the lease until `vacate` calls its argument. May be null.
  std::function<void(const std::function<void()>&)> vacate{};
};

using address_actor = caf::typed_actor<
  caf::reacts_to<release_address>,
  // From the registry (the gossiped directory): lease renewals that other nodes announce.
  caf::replies_to<registry::push>::with<std::uint64_t>,
  // Private: the actor's timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

struct address_environment {
  const actors::actor_context* context = nullptr;
  data_client_actor data; ///< Reads and writes the stored lease.
  registry::registry_actor registry;
  address_config config;
  std::string self; ///< The name of this node.
  random_source random{0};
};

class address_actor_state {
public:
  static inline constexpr const char* name = "public-address";
  using pointer = address_actor::stateful_pointer<address_actor_state>;

  explicit address_actor_state(pointer self) : self_{self} {}

  void start(address_environment environment);
  void tick(std::uint64_t number);
  void on(const release_address& x);
  std::uint64_t on(const registry::push& x);

private:
  using output = address_lease::output;

  void subscribe();
  void perform(const output& out);
  void announce(const std::string& value);
  void write(const address_lease::write& x);
  void read();
  void set_address(bool has_moved);
  void run(const std::vector<std::string>& command);
  [[nodiscard]] time_point now() const { return environment_.context->clock->now(); }

  pointer self_;
  address_environment environment_;
  std::string key_; // The key of the lease in the catalog.
  std::optional<address_lease> core_;
  actors::wake_timer alarm_;
  time_point has_address_until_ = time_point::min(); // A failed renewal does not end it.
  std::function<void()> released_ = [] {};
};

/// Starts the actor, which competes for the lease at once. Pass this function to `spawn`.
address_actor::behavior_type make_address_holder(
  address_actor::stateful_pointer<address_actor_state> self,
  const address_environment& environment);

class open_front;

/// Gives up the address, drains the load balancer `front`, and calls `done`. `holder` may be null.
/// `within` is the time for clients to finish. @pre `front` lives, with an open port, until `done`.
void drain_front(
  const open_front& front, const address_actor& holder, duration within,
  std::function<void()> done);

} // namespace troupe::router::front

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::front::release_address)
