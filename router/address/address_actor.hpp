/// Assigns the floating IP address to this node while the node holds the lease (address_lease.hpp),
/// and empties the ports before it gives the address up (departure.hpp). Runs the program `ip`, and
/// `arping` after a move so that the neighbours learn of it. Waits for these programs, so the actor
/// needs a thread of its own. Kills a program that runs for as long as the lease.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "registry/registry_actor.hpp"
#include "router/address/address_lease.hpp"
#include "router/address/connections.hpp"
#include "router/address/departure.hpp"
#include "router/address/recent_actor.hpp"
#include "router/data/data_client_actor.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

namespace troupe::router {

/// Sent when the node leaves.
struct release_address {
  duration within{}; ///< The time for the clients to finish, and for the release.
};

using address_actor = caf::typed_actor<
  // Ends the connections at the address, if this node has it, and gives it up. Send it once.
  caf::replies_to<release_address>::with<caf::ok_atom>,
  // From the registry (the gossiped directory): the renewals and connections of other nodes.
  caf::replies_to<registry::push>::with<std::uint64_t>,
  // Private: the actor's timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

struct address_environment {
  const actors::actor_context* context = nullptr;
  data_client_actor data; ///< Reads and writes the stored lease.
  registry::registry_actor registry;
  address_config config;
  std::string self;         ///< The name of this node.
  registry::owner_id owner; ///< This node in the registry.
  random_source random{0};
  actors::port_roster* ports = nullptr; ///< Outlives the actor.
  std::function<bool()> is_node_ready;
  std::uint16_t link_port = 0;
};

class address_actor_state {
public:
  static inline constexpr const char* name = "public-address";
  using pointer = address_actor::stateful_pointer<address_actor_state>;

  explicit address_actor_state(pointer self) : self_{self} {}

  void start(address_environment environment);
  void tick(std::uint64_t number);
  caf::result<caf::ok_atom> on(const release_address& x);
  std::uint64_t on(const registry::push& x);

private:
  using output = address_lease::output;

  void tick_lease();
  void perform(const output& out);
  void write(const address_lease::write& x);
  void read();
  void set_address(bool has_moved);
  void run(const std::vector<std::string>& command);

  void tick_departure();
  [[nodiscard]] departure::census take_census();
  void release();

  /// The connections to this node's ports at the address. None if the kernel does not tell.
  [[nodiscard]] std::optional<std::vector<client_connection>> own_connections();
  void share_connections();
  void wake_former_clients();

  [[nodiscard]] time_point now() const { return environment_.context->clock->now(); }

  pointer self_;
  address_environment environment_;
  std::string key_; // The key of the lease in the catalog.
  std::optional<address_lease> core_;
  actors::wake_timer alarm_;
  time_point has_address_until_ = time_point::min(); // A failed renewal does not end it.
  time_point lease_due_ = time_point::max();         // The next `tick` of `core_`.
  std::optional<departure> departure_;
  caf::typed_response_promise<caf::ok_atom> released_;

  recent_actor recent_;
  // The last connections of other nodes, by the node and the name of its entry.
  std::map<std::pair<registry::owner_id, std::string>, std::string> shared_by_others_;
  std::map<client_connection, int> tickles_left_; // For the clients of the former holder.
  std::string shared_;                            // What this node has published last.
  time_point share_due_{};
  bool has_listing_failed_ = false;
};

/// Starts the actor, which competes for the lease at once. Pass this function to `spawn`.
address_actor::behavior_type make_address_holder(
  address_actor::stateful_pointer<address_actor_state> self,
  const address_environment& environment);

} // namespace troupe::router

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::release_address)
