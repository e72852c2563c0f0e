/// Runs one turn on a server: sends it, sends it again with the rows that it needs, and tells the
/// host how it has ended.
///
/// A turn that does not come back fails with ec::unreachable. Wrong effects and an exception of
/// the code count as an exception of the entity.
#pragma once

#include "router/grpc/entities/schema_wire.hpp"
#include "router/grpc/entities/turn_sender.hpp"

#include <string>

namespace troupe::router::grpc {

struct turn_tools {
  const entity_schema& schema;
  entity_host& host;
  service_runtime& runtime;
  const actors::actor_context& context;
  turn_sender send;
  std::string address; ///< Of the server.
};

/// @pre `with` lives as long as the actor, and the call has an `origin` with `taken_at`.
void run_remote_turn(
  const turn_tools& with, entity_turn turn, const google::protobuf::Message& request);

} // namespace troupe::router::grpc
