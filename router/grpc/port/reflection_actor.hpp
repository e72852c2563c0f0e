/// Answers gRPC's reflection from the descriptions of the services that a client may call.
#pragma once

#include "registry/registry_actor.hpp"
#include "router/calls/external_calls_actor.hpp"
#include "router/grpc/port/messages.hpp"

namespace troupe::router::grpc {

struct reflection_state {
  static inline constexpr const char* name = "grpc-reflection";
  using pointer = reflection_actor::stateful_pointer<reflection_state>;

  reflection_state() = default;

  const actors::node_clock* clock = nullptr;
  external_calls_actor describer;
  std::size_t search_count = 0;
};

/// Spawn function.
/// @pre `context` outlives the actor.
reflection_actor::behavior_type make_grpc_reflection(
  reflection_state::pointer self, const actors::actor_context* context,
  const registry::registry_actor& entries, external_calls_actor describer);

} // namespace troupe::router::grpc
