/// Reads and writes for the waiting rooms of a node: their records in the catalog, and the rows
/// with the sessions of passes. Has no timer while there is no room.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "cluster/keys/tls_channel.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/front/room/gate_io.hpp"

#include <cstdint>
#include <memory>
#include <utility>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router::front {

using room_manager = caf::typed_actor<
  // The rooms have changed, or hold new requests.
  caf::reacts_to<caf::flush_atom>,
  // Private: the actor's timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

/// All that it points to outlives the actor.
struct room_manager_environment {
  const actors::actor_context* context = nullptr;
  room_gate* desks = nullptr;
  const cluster::tls_keys* keys = nullptr; ///< Null: the cluster has no key.
  data_client_actor data;
};

class room_manager_state {
public:
  static inline constexpr const char* name = "front-rooms";
  using pointer = room_manager::stateful_pointer<room_manager_state>;

  explicit room_manager_state(pointer self) : self_{self} {}

  void start(room_manager_environment in) { in_ = std::move(in); }
  void take_over();
  void tick_all();
  void tick(std::uint64_t number);

private:
  using room_ptr = std::shared_ptr<shared_room>;

  void perform(const room_ptr& room, const shared_room::event& x);
  void read(const room_ptr& room);
  void recall(const room_ptr& room);
  void write(const room_ptr& room, const room_machine::write& x);
  void read_claims(const room_ptr& room, const room_claim& x, time_point deadline);
  void write_claims(
    const room_ptr& room, const room_claim& x, storage::conditional_write change,
    time_point deadline);
  void end_claim(const room_ptr& room, const room_claim& x, claim_result result);
  [[nodiscard]] sip_key cluster_key() const;
  [[nodiscard]] time_point now() const { return in_.context->clock->now(); }

  pointer self_;
  room_manager_environment in_;
  actors::wake_timer alarm_;
};

/// Spawn function. The actor begins with its first message.
room_manager::behavior_type
make_room_manager(room_manager_state::pointer self, const room_manager_environment& in);

} // namespace troupe::router::front
